#include "actors/client/remoting/remote_calls.hpp"

#include <span>
#include <utility>

#include "messages/remoting/proxy_fields.hpp"
#include "messages/remoting/signature.hpp"

namespace cafmq::remote {

std::vector<char> remote_calls::frame_of(call what, std::int32_t flag) {
  if (!proxied_.value.empty())
    what.fields.emplace_back(remoting::only_broker_field, std::exchange(proxied_, {}).value);
  if (!who_.access_key.empty()) {
    what.fields.emplace_back(remoting::access_key_field, who_.access_key);
    what.fields.emplace_back(remoting::signature_field,
                             remoting::signature_of(what.fields, what.body, who_.secret_key));
  }
  std::vector<char> frame;
  remoting::append_request(frame, remoting::header_format::binary, what.code, ++last_, flag,
                           what.fields, what.body);
  return frame;
}

std::vector<char> remote_calls::ask(call what, reader then) {
  auto frame = frame_of(std::move(what), 0);
  open_.emplace(last_, std::move(then));
  return frame;
}

std::vector<char> remote_calls::tell(call what) {
  return frame_of(std::move(what), remoting::oneway_flag);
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
