#pragma once

#include <caf/expected.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "messages/subscription.hpp"

namespace cafmq {

struct message_filter;

/// Which messages of a topic a consumer wants: `*` or nothing for all, else tags joined by `||`
/// (RocketMQ: FilterAPI.buildSubscriptionData), or a condition on the properties. Brokers compare
/// hashes of tags, so the client compares the tags themselves.
class subscription_expression {
public:
  /// All messages.
  subscription_expression() = default;

  /// Error: subscription_parse_failed: the expression names no tag, or is a wrong condition.
  static caf::expected<subscription_expression> parse(std::string_view text,
                                                      expression_type type = expression_type::tag);

  /// Sorted and distinct; empty: all messages.
  const std::vector<std::string>& tags() const { return tags_; }
  bool accepts(std::string_view tag) const;
  message_filter filter() const;

private:
  std::vector<std::string> tags_;
  std::string condition_; ///< on the properties; empty: none
};

/// Whether a consumer gets a message with these properties. An invalid expression selects none.
bool selects_message(const subscription& wanted, std::string_view properties);

} // namespace cafmq
