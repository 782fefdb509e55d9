#include "actors/broker/consumer_group/subscription_sets.hpp"

#include <string_view>

#include "messages/names.hpp"

namespace cafmq {

namespace {

std::string_view trimmed(std::string_view text) {
  const auto first = text.find_first_not_of(' ');
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(' ') - first + 1);
}

/// The tags in one order, so that equal expressions are equal texts; empty: all messages.
std::string tags_text(std::string_view expression) {
  constexpr std::string_view separator = "||";
  std::set<std::string_view> tags;
  while (!expression.empty()) {
    const auto end = expression.find(separator);
    if (const auto tag = trimmed(expression.substr(0, end)); !tag.empty()) tags.insert(tag);
    expression.remove_prefix(end == std::string_view::npos ? expression.size()
                                                           : end + separator.size());
  }
  std::string text;
  if (tags.contains("*")) return text;
  for (const auto tag : tags)
    text.append(text.empty() ? "" : " || ").append(tag);
  return text;
}

std::string text_of(const std::vector<subscription>& wanted) {
  std::map<topic_name, std::string> topics;
  for (const auto& one : wanted)
    if (!is_retry_topic(one.topic)) // each member of a group has its own
      topics.insert_or_assign(
        one.topic, one.type == expression_type::tag ? tags_text(one.expression) : one.expression);
  std::string text;
  for (const auto& [topic, tags] : topics) {
    text += (text.empty() ? "" : ", ") + topic.value;
    if (!tags.empty()) text += " (" + tags + ")";
  }
  return text.empty() ? "nothing" : text;
}

} // namespace

bool subscription_sets::set(const client_id& client, const std::vector<subscription>& wanted) {
  const auto text = text_of(wanted);
  if (auto known = clients_.find(text); known != clients_.end() && known->second.contains(client))
    return false;
  remove(client);
  auto& alike = clients_[text];
  alike.insert(client);
  return alike.size() == 1 && clients_.size() > 1;
}

void subscription_sets::remove(const client_id& client) {
  for (auto& [text, alike] : clients_) {
    if (alike.erase(client) == 0) continue;
    if (alike.empty()) clients_.erase(std::string{text});
    return;
  }
}

std::string subscription_sets::of(const client_id& client) const {
  for (const auto& [text, alike] : clients_)
    if (alike.contains(client)) return text;
  return {};
}

std::string subscription_sets::disagreement(const group_name& group,
                                            const client_id& client) const {
  const auto own = of(client);
  if (own.empty() || clients_.size() < 2) return {};
  const auto& other =
    clients_.begin()->first == own ? *std::next(clients_.begin()) : *clients_.begin();
  return "members of group " + group.value
         + " subscribe to different messages, so messages are lost: " + client.value
         + " subscribes to " + own + ", " + other.second.begin()->value + " to " + other.first
         + "; give all members of a group the same subscriptions";
}

} // namespace cafmq
