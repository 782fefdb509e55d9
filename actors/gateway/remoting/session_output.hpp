#pragma once

#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/gateway/broker_properties.hpp"
#include "actors/gateway/remoting/client_link.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

/// What a session has to say: answers gather while others are ready too, and leave as one.
class session_output {
public:
  /// True when somebody has to see to it that `take` is called soon.
  bool answer(const remoting::answer_slip& to, const remoting::answer& what,
              std::string_view body = {}) {
    if (!to.is_oneway) remoting::append_answer(waiting_.frames, to, what, body);
    waiting_.settled_bytes += to.request_bytes;
    return !std::exchange(is_due_, true);
  }
  /// Likewise, for a client of RocketMQ. The body is stored records of a broker in `cluster`.
  bool deliver(const remoting::answer_slip& to, const remoting::answer& what,
               std::string_view records, std::string_view cluster) {
    auto& frames = waiting_.frames;
    const auto start = frames.size();
    const bool is_first = answer(to, what);
    const auto body = frames.size();
    if (body == start || records.empty()) return is_first;
    append_for_delivery(frames, records, cluster);
    remoting::extend_frame(&frames[start], frames.size() - body);
    return is_first;
  }
  /// Likewise.
  bool ask(remoting::request_code code, const remoting::command_fields& fields,
           std::string_view body = {}) {
    remoting::append_request(waiting_.frames, remoting::header_format::json, code, ++last_opaque_,
                             remoting::oneway_flag, fields, body);
    return !std::exchange(is_due_, true);
  }
  /// Likewise. The client answers with the number `last_opaque`.
  bool ask_back(remoting::request_code code, const remoting::command_fields& fields,
                std::string_view body) {
    remoting::append_request(waiting_.frames, remoting::header_format::json, code, ++last_opaque_,
                             0, fields, body);
    return !std::exchange(is_due_, true);
  }
  std::int32_t last_opaque() const { return last_opaque_; }
  std::size_t waiting_bytes() const { return waiting_.frames.size(); }

  client_output take() {
    is_due_ = false;
    return std::exchange(waiting_, {});
  }

private:
  client_output waiting_;
  std::int32_t last_opaque_ = 0;
  bool is_due_ = false;
};

} // namespace cafmq::gateway
