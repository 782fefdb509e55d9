#pragma once

#include "actors/gateway/remoting/request_route.hpp"
#include "actors/gateway/send_admission.hpp"
#include "messages/remoting/native_request.hpp"

namespace cafmq::gateway {

/// An earlier attempt may have been stored.
inline bool is_repeated_send(const remoting::command& request, const remoting::answer_slip& to) {
  return to.is_repeated
         || (request.is_from_cafmq && request.find(remoting::repeated_field) != nullptr);
}

/// False: respond with `overload_response`. Otherwise `to` holds the permit of a send. Nobody would
/// see the refusal of a one-way send, and that of a repeated one would leave its outcome unknown.
inline bool admit_request(send_admission& admission, const remoting::command& request,
                          std::string_view broker, remoting::answer_slip& to,
                          send_admission::time_point now) {
  if (!admission.is_on() || request.is_oneway()
      || repetition_of(remoting::request_code{request.code}) != repetition::deduplicated)
    return true;
  to.permit = admission.admit(broker, now);
  return to.permit || is_repeated_send(request, to);
}

inline const remoting::answer& overload_response() {
  static const remoting::answer response{remoting::response_code::system_busy,
                                         sentence(overload_error())};
  return response;
}

} // namespace cafmq::gateway
