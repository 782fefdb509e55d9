#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "messages/access.hpp"

namespace cafmq {

/// A tool asks for users and their policies, or changes them: one of RocketMQ's requests 3001 to
/// 3010. Answer: `access_answer`. Error: no_permission, when the broker asks nobody who he is.
struct access_request {
  std::int32_t code = 0;
  std::map<std::string, std::string, std::less<>> fields{};
  std::string body{};
};
CAFMQ_INSPECT(access_request, code, fields, body)

struct access_answer {
  std::int32_t code = 0; ///< RocketMQ's; 0: done
  std::string remark{};  ///< why not, for people
  std::string body{};
};
CAFMQ_INSPECT(access_answer, code, remark, body)

} // namespace cafmq
