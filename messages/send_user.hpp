#pragma once

#include <string_view>

#include "messages/producing.hpp"

namespace cafmq {

// A gateway tells the broker whose quota a send counts for. Released wire messages never change, so
// the user takes the place of the producer group, which brokers read only for half messages. The
// user of those stays in the process.

inline constexpr std::string_view user_group_prefix = "%USER%";

/// `user` is empty where nobody is authenticated. Call it after the send is authorized.
inline void set_user(send_batch& batch, std::string_view user) {
  if (batch.half)
    batch.half_user = user;
  else if (!user.empty() || batch.producer_group.value.starts_with(user_group_prefix))
    batch.producer_group.value.assign(user_group_prefix).append(user);
}

/// Empty: none.
inline std::string_view user_of(const send_batch& batch) {
  if (batch.half) return batch.half_user;
  const std::string_view group = batch.producer_group.value;
  return group.starts_with(user_group_prefix) ? group.substr(user_group_prefix.size())
                                              : std::string_view{};
}

} // namespace cafmq
