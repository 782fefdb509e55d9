#include "actors/client/remoting/remote_calls.hpp"

#include <span>
#include <utility>

#include "messages/remoting/login.hpp"
#include "messages/remoting/proxy_fields.hpp"
#include "messages/remoting/signature.hpp"

namespace cafmq::remote {

frames_to_send remote_calls::frame_of(call what, std::int32_t flag) {
  if (!proxied_.value.empty())
    what.fields.emplace_back(remoting::only_broker_field, std::exchange(proxied_, {}).value);
  const auto body = what.records.empty() ? std::string_view{what.body} : what.records.view();
  if (!who_.access_key.empty() && !is_logged_in_) {
    what.fields.emplace_back(remoting::access_key_field, who_.access_key);
    what.fields.emplace_back(remoting::signature_field,
                             remoting::signature_of(what.fields, body, who_.secret_key));
  }
  std::vector<char> frame;
  remoting::append_request(frame, remoting::header_format::binary, what.code, ++last_, flag,
                           what.fields, what.body);
  remoting::extend_frame(frame.data(), what.records.size());
  return {std::move(frame), std::move(what.records)};
}

frames_to_send remote_calls::ask(call what, reader then) {
  auto frame = frame_of(std::move(what), 0);
  open_.emplace(last_, std::move(then));
  return frame;
}

frames_to_send remote_calls::tell(call what) {
  return frame_of(std::move(what), remoting::oneway_flag);
}

void remote_calls::log_in(const std::function<void(frames_to_send)>& send) {
  if (!who_.may_log_in || who_.access_key.empty() || !proxied_.value.empty()) return;
  const auto step = [](std::string_view type, std::string body) {
    return call{remoting::request_code::native_request, remoting::native_fields(type),
                std::move(body)};
  };
  send(ask(step(remoting::challenge_type, {}), [=, this](const remoting::command& challenge) {
    if (remoting::error_in_native(challenge)) return;
    send(ask(step(remoting::login_type, remoting::login_proof(challenge.body, who_.secret_key)),
             [this](const remoting::command& verdict) {
               is_logged_in_ = !remoting::error_in_native(verdict);
             }));
  }));
}

bool remote_calls::take(const frames_received& news, const reader& serve) {
  for (std::span<const char> rest{news.frames}; !rest.empty();) {
    const auto found = reader_.read(rest);
    if (!found) return false;
    if (!found->is_answer()) {
      serve(*found);
    } else if (auto waiting = open_.extract(found->opaque); !waiting.empty()) {
      waiting.mapped()(*found);
    }
    rest = rest.subspan(found->frame_bytes);
  }
  return true;
}

} // namespace cafmq::remote
