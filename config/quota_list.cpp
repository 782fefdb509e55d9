#include "config/quota_list.hpp"

#include <algorithm>
#include <charconv>

namespace cafmq {

std::optional<quota_list> quota_list::parse(std::string_view text) {
  quota_list result;
  while (!text.empty()) {
    const auto entry = text.substr(0, text.find(';'));
    text.remove_prefix(std::min(entry.size() + 1, text.size()));
    const auto colon = entry.rfind(':');
    if (colon == 0 || colon == std::string_view::npos) return std::nullopt;
    const auto name = entry.substr(0, colon);
    const auto* const last = entry.data() + entry.size();
    std::int64_t rate = 0;
    const auto [end, problem] = std::from_chars(entry.data() + colon + 1, last, rate);
    // A name with a stray space would silently match nothing.
    if (problem != std::errc{} || end != last || rate < 0 || name.front() == ' '
        || name.back() == ' ' || !result.rates_.emplace(name, rate).second)
      return std::nullopt;
  }
  return result;
}

std::int64_t quota_list::rate_of(std::string_view name) const {
  auto found = rates_.find(name);
  if (found == rates_.end()) found = rates_.find("*");
  return found == rates_.end() ? 0 : found->second;
}

void check_quotas(const broker_config& broker, fault_list& faults) {
  const auto check_list = [&](const char* key, const std::string& text) {
    if (!quota_list::parse(text))
      faults.add(
        key,
        "is '" + text
          + "', but must be a list such as first:5000;*:1000, with integers and each name once");
  };
  check_list("broker.topicMessageQuota", broker.topic_message_quota);
  check_list("broker.topicByteQuota", broker.topic_byte_quota);
  check_list("broker.userMessageQuota", broker.user_message_quota);
  check_list("broker.userByteQuota", broker.user_byte_quota);
}

} // namespace cafmq
