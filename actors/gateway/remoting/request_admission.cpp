#include "actors/gateway/remoting/request_admission.hpp"

namespace cafmq::gateway {

const remoting::answer& overload_response() {
  static const remoting::answer response{remoting::response_code::system_busy,
                                         sentence(overload_error())};
  return response;
}

} // namespace cafmq::gateway
