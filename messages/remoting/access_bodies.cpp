#include "messages/remoting/access_bodies.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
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

bool is_keyword(std::string_view text, std::string_view keyword) {
  return std::ranges::equal(text, keyword, [](unsigned char one, unsigned char other) {
    return std::tolower(one) == std::tolower(other);
  });
}

bool has_blank_or_control(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c == '\x7F'; });
}

/// Reads one of two keywords; an empty text leaves `is_first` as it is.
caf::error read_either(std::string_view text, const char* what, const char* first,
                       const char* second, bool& is_first) {
  if (text.empty()) return {};
  if (!is_keyword(text, first) && !is_keyword(text, second))
    return wrong(std::string{what} + " is \"" + std::string{text} + "\", but must be " + first
                 + " or " + second);
  is_first = is_keyword(text, first);
  return {};
}

/// With the usual spelling of its type.
caf::expected<std::string> resource_in(std::string_view text) {
  if (text == "*") return std::string{text};
  for (const std::string_view type : {"Topic:", "Group:", "Cluster:"})
    if (is_keyword(text.substr(0, type.size()), type))
      return std::string{type}.append(text.substr(type.size()));
  return wrong("\"" + std::string{text}
               + "\" is not a resource; write Topic:name, Group:name, Cluster:name or *");
}

/// An entry that can never apply would deny nothing, unnoticed. Stored ones are kept as they are.
caf::error check_new_entry(const access_entry& entry) {
  const auto& resource = entry.resource;
  if (resource.ends_with(':') || has_blank_or_control(resource)
      || resource.find('*') < resource.size() - 1 || resource.find(',') != std::string::npos)
    return wrong("resource \"" + resource
                 + "\" matches nothing; write one name without blanks, or a prefix and *");
  if (entry.actions == 0) return wrong("the policy for " + resource + " has no actions");
  return {};
}

caf::error read_entry(const json& data, access_entry& entry) {
  const auto resource = resource_in(text_at(data, "resource"));
  if (!resource) return resource.error();
  entry.resource = *resource;
  for (const auto& one : list_at(data, "actions")) {
    const auto name = one.is_string() ? one.get<std::string>() : std::string{};
    const auto* known =
      std::ranges::find_if(actions, [&](const auto& each) { return is_keyword(name, each.name); });
    if (known == actions.end())
      return wrong(
        "\"" + name
        + "\" is not an action; write Pub, Sub, Create, Update, Delete, Get, List or All");
    entry.actions |= known->action;
  }
  if (const auto sources = data.find("sourceIps");
      sources != data.end() && !sources->is_array() && !sources->is_null())
    return wrong("sourceIps of " + entry.resource + " must be a list");
  for (const auto& one : list_at(data, "sourceIps")) {
    const auto source = one.is_string() ? one.get<std::string>() : one.dump();
    if (!is_address_list(source)) return wrong("\"" + source + "\" is not an address or network");
    if (source.find_first_not_of(" \t,;") == std::string::npos) continue;
    entry.sources += (entry.sources.empty() ? "" : ";") + source;
  }
  const auto decision = text_at(data, "decision");
  if (decision.empty())
    return wrong("the decision for " + entry.resource + " must be Allow or Deny");
  return read_either(decision, "the decision", "Allow", "Deny", entry.allows);
}

json sources_of(std::string_view list) {
  auto result = json::array();
  for (std::size_t begin = 0; begin <= list.size();) {
    const auto one = list.substr(begin, list.find(';', begin) - begin);
    result.push_back(one);
    begin += one.size() + 1;
  }
  return result;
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
      if (!entry.sources.empty()) data["sourceIps"] = sources_of(entry.sources);
    }
    if (!entries.empty())
      policies.push_back(
        {{"policyType", is_default ? "Default" : "Custom"}, {"entries", std::move(entries)}});
  }
  return {{"subject", "User:" + name}, {"policies", std::move(policies)}};
}

caf::error take_user(const json& data, access_user& user) {
  if (auto secret = text_at(data, "password"); !secret.empty()) user.secret = std::move(secret);
  if (user.secret.empty()) return wrong("the user has no password");
  if (auto refused =
        read_either(text_at(data, "userType"), "userType", "Super", "Normal", user.is_super))
    return refused;
  return read_either(text_at(data, "userStatus"), "userStatus", "enable", "disable",
                     user.is_enabled);
}

caf::error take_policies(const json& data, bool are_new, access_user& user) {
  std::map<std::pair<bool, std::string>, access_entry> fresh;
  for (const auto& policy : list_at(data, "policies"))
    for (const auto& one : list_at(policy, "entries")) {
      access_entry entry;
      auto refused = read_either(text_at(policy, "policyType"), "policyType", "Default", "Custom",
                                 entry.is_default);
      if (!refused) refused = read_entry(one, entry);
      if (!refused && are_new) refused = check_new_entry(entry);
      if (refused) return refused;
      fresh[{entry.is_default, entry.resource}] = entry;
    }
  if (fresh.empty()) return wrong("the policy has no entries");
  std::erase_if(user.entries, [&](const access_entry& known) {
    return fresh.contains({known.is_default, known.resource});
  });
  for (auto& one : fresh)
    user.entries.push_back(std::move(one.second));
  return {};
}

/// Names from plain_acl.yml need not be UTF-8.
std::string body_text(const json& data) {
  return data.dump(-1, ' ', false, json::error_handler_t::replace);
}

caf::expected<json> read_object(std::string_view body) {
  auto data = parse_shallow_json(body);
  if (data.is_object()) return data;
  return wrong("the text is not a JSON object");
}

} // namespace

std::string user_of_subject(std::string_view subject) {
  constexpr std::string_view type = "User:";
  if (is_keyword(subject.substr(0, type.size()), type)) subject.remove_prefix(type.size());
  return std::string{subject};
}

caf::error check_user_name(const std::string& name) {
  constexpr std::size_t bytes_max = 255;
  if (name.size() <= bytes_max && !has_blank_or_control(name)
      && json::parse(body_text(name)) == name && user_of_subject(name) == name)
    return {};
  return wrong("a user name must be UTF-8 of at most 255 bytes, without blanks or control "
               "characters");
}

caf::error read_user(std::string_view body, access_user& user) {
  const auto data = read_object(body);
  return data ? take_user(*data, user) : data.error();
}

std::string user_body(const std::string& name, const access_user& user) {
  return body_text(user_data(name, user));
}

std::string users_body(const access_list& rules, std::string_view part) {
  auto result = json::array();
  for (const auto& [name, user] : rules.users)
    if (name.find(part) != std::string::npos) result.push_back(user_data(name, user));
  return body_text(result);
}

caf::error read_policies(std::string_view body, access_user& user) {
  const auto data = read_object(body);
  return data ? take_policies(*data, true, user) : data.error();
}

caf::error delete_policies(std::string_view resource, std::string_view type, access_user& user) {
  bool is_default = false;
  if (auto refused = read_either(type, "policyType", "Default", "Custom", is_default))
    return refused;
  const auto named = resource_in(resource.empty() ? "*" : resource);
  if (!named) return named.error();
  std::erase_if(user.entries, [&](const access_entry& entry) {
    return (resource.empty() || entry.resource == *named)
           && (type.empty() || entry.is_default == is_default);
  });
  return {};
}

std::string policy_text(const access_entry& entry) {
  std::string names;
  for (const auto& one : names_of(entry.actions))
    names += (names.empty() ? "" : ",") + one.get<std::string>();
  return (entry.allows ? "allow " : "deny ") + names + " on " + entry.resource
         + (entry.sources.empty() ? "" : " from " + entry.sources)
         + (entry.is_default ? " by default" : "");
}

std::string policies_body(const std::string& name, const access_user& user) {
  return body_text(policies_data(name, user));
}

std::string single_policy_body(const access_entry& entry) {
  access_user user;
  user.entries.push_back(entry);
  auto data = policies_data({}, user);
  data.erase("subject");
  return body_text(data);
}

caf::expected<access_user> read_listed_user(std::string_view user, std::string_view policies) {
  access_user result{"-"}; // a user needs some password
  if (auto refused = read_user(user, result)) return refused;
  result.secret.clear();
  const auto data = read_object(policies);
  if (!data) return data.error();
  if (list_at(*data, "policies").empty()) return result;
  if (auto refused = take_policies(*data, false, result)) return refused;
  return result;
}

std::string all_policies_body(const access_list& rules, std::string_view name,
                              std::string_view resource) {
  auto result = json::array();
  for (const auto& [known, user] : rules.users) {
    if (("User:" + known).find(name) == std::string::npos) continue;
    auto data = policies_data(known, user, resource);
    if (!data["policies"].empty()) result.push_back(std::move(data));
  }
  return body_text(result);
}

std::string access_file(const access_list& rules) {
  auto users = json::array(), policies = json::array();
  for (const auto& [name, user] : rules.users) {
    users.emplace_back(user_data(name, user))["password"] = user.secret;
    if (!user.entries.empty()) policies.push_back(policies_data(name, user));
  }
  constexpr int indent = 2;
  return json{{"users", std::move(users)}, {"acls", std::move(policies)}}.dump(indent) + "\n";
}

caf::expected<access_list> read_access_file(std::string_view text) {
  const auto data = read_object(text);
  if (!data) return data.error();
  if (!data->contains("users")) return wrong("the list of users is missing");
  access_list result;
  for (const auto& one : list_at(*data, "users"))
    if (auto refused = take_user(one, result.users[text_at(one, "username")])) return refused;
  for (const auto& one : list_at(*data, "acls")) {
    const auto subject = text_at(one, "subject");
    const auto user = result.users.find(subject.substr(subject.find(':') + 1));
    if (user == result.users.end())
      return wrong("a policy is for " + subject + ", which is not a user");
    if (auto refused = take_policies(one, false, user->second)) return refused;
  }
  return result;
}

} // namespace cafmq::remoting
