#include "messages/remoting/json_values.hpp"

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "messages/codec/java_hash.hpp"
#include "messages/codec/shallow_json.hpp"

namespace cafmq::remoting {

namespace {
using json = nlohmann::json;
}

caf::expected<json> parse(std::string_view body, const char* what) {
  auto result = parse_shallow_json(body);
  if (result.is_object()) return result;
  return make_error(errc::system_error, std::string{what} + " has no JSON object as its body");
}

std::string text_at(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end() || found->is_null()) return {};
  return found->is_string() ? found->get<std::string>() : found->dump();
}

std::int64_t number_at(const nlohmann::json& object, const char* name) {
  const auto text = text_at(object, name);
  return std::strtoll(text.c_str(), nullptr, 10);
}

const nlohmann::json& list_at(const nlohmann::json& object, const char* name) {
  static const nlohmann::json none = nlohmann::json::array();
  const auto found = object.find(name);
  return found == object.end() || !found->is_array() ? none : *found;
}

std::string text_at(const nlohmann::json& object, const char* name, const char* other) {
  return text_at(object, object.contains(name) ? name : other);
}
std::int64_t number_at(const nlohmann::json& object, const char* name, const char* other) {
  return number_at(object, object.contains(name) ? name : other);
}

json queue_list(const std::vector<message_queue>& queues) {
  auto result = json::array();
  for (const auto& queue : queues)
    result.push_back({{"brokerName", queue.broker.value},
                      {"queueId", queue.id.value},
                      {"topic", queue.topic.value}});
  return result;
}

json subscription_data(const subscription& one) {
  auto tags = json::array(), codes = json::array();
  for (std::string_view rest = one.expression; !rest.empty() && rest != "*";) {
    if (one.type == expression_type::sql92) break;
    const auto end = std::min(rest.find("||"), rest.size());
    auto tag = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 2, rest.size()));
    tag.remove_prefix(std::min(tag.find_first_not_of(' '), tag.size()));
    tag = tag.substr(0, tag.find_last_not_of(' ') + 1);
    if (tag.empty()) continue;
    tags.push_back(tag);
    codes.push_back(java_hash(tag));
  }
  return {{"classFilterMode", false},
          {"codeSet", std::move(codes)},
          {"expressionType", one.type == expression_type::sql92 ? "SQL92" : "TAG"},
          {"subString", one.expression},
          {"subVersion", one.version},
          {"tagsSet", std::move(tags)},
          {"topic", one.topic.value}};
}

} // namespace cafmq::remoting
