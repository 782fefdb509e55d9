#include "messages/remoting/access_bodies.hpp"

#include <array>
#include <nlohmann/json.hpp>

#include "messages/address_pattern.hpp"
#include "messages/codec/shallow_json.hpp"
#include "messages/remoting/json_values.hpp"

namespace cafmq::remoting {

namespace {

using json = nlohmann::json;

struct named_action {
  const char* name;
  std::uint8_t action;
};
constexpr std::array<named_action, 8> actions{{{"All", may_all},
                                               {"Pub", may_publish},
                                               {"Sub", may_subscribe},
                                               {"Create", may_create},
                                               {"Update", may_update},
                                               {"Delete", may_delete},
                                               {"Get", may_get},
                                               {"List", may_list}}};

caf::error wrong(const std::string& why) { return make_error(errc::invalid_parameter, why); }

bool is_resource(std::string_view text) {
  return text == "*" || text.starts_with("Topic:") || text.starts_with("Group:")
         || text.starts_with("Cluster:");
}

caf::error read_entry(const json& data, bool is_default, access_entry& entry) {
  entry.resource = text_at(data, "resource");
  entry.is_default = is_default;
  if (!is_resource(entry.resource))
    return wrong("resource \"" + entry.resource
                 + "\" is none; write Topic:name, Group:name, Cluster:name or *");
  for (const auto& one : list_at(data, "actions")) {
    const auto name = one.is_string() ? one.get<std::string>() : std::string{};
    const auto* known = std::ranges::find(actions, name, &named_action::name);
    if (known == actions.end()) return wrong("\"" + name + "\" is no action");
    entry.actions |= known->action;
  }
  for (const auto& one : list_at(data, "sourceIps")) {
    const auto source = one.is_string() ? one.get<std::string>() : std::string{};
    if (!is_address_list(source)) return wrong("\"" + source + "\" is no address");
    entry.sources += (entry.sources.empty() ? "" : ";") + source;
  }
  const auto decision = text_at(data, "decision");
  if (decision != "Allow" && decision != "Deny")
    return wrong("the decision for " + entry.resource + " must be Allow or Deny");
  entry.allows = decision == "Allow";
  return {};
}

json names_of(std::uint8_t set) {
  auto result = json::array();
  for (const auto& [name, action] : actions)
    if ((set & action) == action && (action != may_all || set == may_all)) {
      result.push_back(name);
      if (action == may_all) break;
    }
  return result;
}

json user_data(const std::string& name, const access_user& user) {
  return {{"username", name},
          {"password", user.secret},
          {"userType", user.is_super ? "Super" : "Normal"},
          {"userStatus", user.is_enabled ? "enable" : "disable"}};
}

json policies_data(const std::string& name, const access_user& user,
                   std::string_view resource = {}) {
  auto policies = json::array();
  for (const bool is_default : {false, true}) {
    auto entries = json::array();
    for (const auto& entry : user.entries) {
      if (entry.is_default != is_default || entry.resource.find(resource) == std::string::npos)
        continue;
      auto& data = entries.emplace_back(json{{"resource", entry.resource},
                                             {"actions", names_of(entry.actions)},
                                             {"decision", entry.allows ? "Allow" : "Deny"}});
      if (!entry.sources.empty()) data["sourceIps"] = json::array({entry.sources});
    }
    if (!entries.empty())
      policies.push_back(
        {{"policyType", is_default ? "Default" : "Custom"}, {"entries", std::move(entries)}});
  }
  return {{"subject", "User:" + name}, {"policies", std::move(policies)}};
}

caf::error take_user(const json& data, access_user& user) {
  if (data.contains("password")) user.secret = text_at(data, "password");
  if (user.secret.empty()) return wrong("the user has no password");
  if (const auto type = text_at(data, "userType"); !type.empty()) user.is_super = type == "Super";
  if (const auto status = text_at(data, "userStatus"); !status.empty())
    user.is_enabled = status != "disable";
  return {};
}

caf::error take_policies(const json& data, access_user& user) {
  std::vector<access_entry> fresh;
  for (const auto& policy : list_at(data, "policies"))
    for (const auto& one : list_at(policy, "entries"))
      if (auto refused =
            read_entry(one, text_at(policy, "policyType") == "Default", fresh.emplace_back()))
        return refused;
  if (fresh.empty()) return wrong("the policy has no entries");
  for (auto& entry : fresh) {
    std::erase_if(user.entries, [&](const access_entry& known) {
      return known.resource == entry.resource && known.is_default == entry.is_default;
    });
    user.entries.push_back(std::move(entry));
  }
  return {};
}

caf::expected<json> read_object(std::string_view body) {
  auto data = parse_shallow_json(body);
  if (data.is_object()) return data;
  return wrong("the body is no JSON object");
}

} // namespace

caf::error read_user(std::string_view body, access_user& user) {
  const auto data = read_object(body);
  return data ? take_user(*data, user) : data.error();
}

std::string user_body(const std::string& name, const access_user& user) {
  return user_data(name, user).dump();
}

std::string users_body(const access_list& rules, std::string_view part) {
  auto result = json::array();
  for (const auto& [name, user] : rules.users)
    if (name.find(part) != std::string::npos) result.push_back(user_data(name, user));
  return result.dump();
}

caf::error read_policies(std::string_view body, access_user& user) {
  const auto data = read_object(body);
  return data ? take_policies(*data, user) : data.error();
}

std::string policies_body(const std::string& name, const access_user& user) {
  return policies_data(name, user).dump();
}

std::string all_policies_body(const access_list& rules, std::string_view name,
                              std::string_view resource) {
  auto result = json::array();
  for (const auto& [known, user] : rules.users) {
    if (("User:" + known).find(name) == std::string::npos) continue;
    auto data = policies_data(known, user, resource);
    if (!data["policies"].empty()) result.push_back(std::move(data));
  }
  return result.dump();
}

std::string access_file(const access_list& rules) {
  auto users = json::array(), policies = json::array();
  for (const auto& [name, user] : rules.users) {
    users.push_back(user_data(name, user));
    if (!user.entries.empty()) policies.push_back(policies_data(name, user));
  }
  constexpr int indent = 2;
  return json{{"users", std::move(users)}, {"acls", std::move(policies)}}.dump(indent) + "\n";
}

caf::expected<access_list> read_access_file(std::string_view text) {
  const auto data = read_object(text);
  if (!data) return data.error();
  access_list result;
  for (const auto& one : list_at(*data, "users"))
    if (auto refused = take_user(one, result.users[text_at(one, "username")])) return refused;
  for (const auto& one : list_at(*data, "acls")) {
    const auto subject = text_at(one, "subject");
    const auto user = result.users.find(subject.substr(subject.find(':') + 1));
    if (user == result.users.end()) return wrong("a policy is for " + subject + ", who is no user");
    if (auto refused = take_policies(one, user->second)) return refused;
  }
  return result;
}

} // namespace cafmq::remoting
