#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "messages/access.hpp"
#include "messages/admin/users.hpp"

namespace cafmq {

inline constexpr std::int32_t exchange_users_code = 30'101;

/// Like `learner_users_type`, but from an operator to a learner.
inline constexpr const char* unmerged_users_type = "unmerged-users";

/// Gives a broker a table of users, unless that is empty. The response has the broker's
/// `replica_name` as remark, and its table if that has another SHA-256 digest.
inline access_request users_exchange(const std::string& cluster, const std::string& digest,
                                     std::string table) {
  return {exchange_users_code, {{"cluster", cluster}, {"digest", digest}}, std::move(table)};
}

} // namespace cafmq
