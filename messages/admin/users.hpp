#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "messages/wire.hpp"

namespace cafmq {

/// For whom a session passes a request on.
struct access_caller {
  std::string user{};
  std::string host{};
  std::int32_t port = 0;
  bool is_super = false;
};
CAFMQ_WIRE(access_caller)

/// A tool asks for users and their policies, or changes them: one of RocketMQ's requests 3001 to
/// 3010. Answer: `access_answer`. Error: no_permission, when the broker asks nobody who he is.
struct access_request {
  std::int32_t code = 0;
  std::map<std::string, std::string, std::less<>> fields{};
  std::string body{};
  access_caller caller{}; ///< a session overwrites it
};
CAFMQ_WIRE(access_request)

struct access_answer {
  std::int32_t code = 0; ///< RocketMQ's; 0: done
  std::string remark{};  ///< why not, for people
  std::string body{};
};
CAFMQ_WIRE(access_answer)

} // namespace cafmq
