#include "config/plain_acl.hpp"

#include <algorithm>
#include <map>
#include <yaml-cpp/yaml.h>

#include "config/nearest_name.hpp"
#include "messages/address_pattern.hpp"
#include "messages/message.hpp"
#include "messages/names.hpp"

// RocketMQ 4.9: PlainPermissionManager.java, Permission.java. What RocketMQ would read in a way
// that the author cannot have meant is refused.

namespace cafmq {

namespace {

/// The members of a YAML mapping, with those that it merges in.
using yaml_members = std::map<std::string, YAML::Node>;

[[noreturn]] void refuse_line(const YAML::Node& at, const std::string& why) {
  throw YAML::RepresentationException{at.Mark(), why};
}

std::string trimmed_acl_text(const std::string& text) {
  const auto first = text.find_first_not_of(" \t");
  if (first == std::string::npos) return {};
  return text.substr(first, text.find_last_not_of(" \t") - first + 1);
}

std::string scalar_of(const YAML::Node& node) {
  if (node.IsNull()) return {};
  if (!node.IsScalar()) refuse_line(node, "must be a single value");
  return node.Scalar();
}

std::vector<YAML::Node> items_of(const YAML::Node& node) {
  if (node.IsNull()) return {};
  if (!node.IsSequence()) refuse_line(node, "must be a list");
  return {node.begin(), node.end()};
}

/// Own members come before merged ones, and earlier merges before later ones. Other keys than
/// `known` are left to their authors, for example for anchors, unless they look like a typing
/// error.
void add_members(const YAML::Node& node, const std::vector<std::string>& known, int& merges_left,
                 yaml_members& into) {
  if (node.IsNull()) return;
  if (!node.IsMap()) refuse_line(node, "must have keys and values");
  if (--merges_left < 0) refuse_line(node, "merges too many mappings, or itself");
  yaml_members own;
  for (const auto& member : node) {
    const auto key = scalar_of(member.first);
    if (!own.emplace(key, member.second).second) refuse_line(member.first, "repeats " + key);
    if (key == "<<" || std::ranges::find(known, key) != known.end()) continue;
    for (const auto& meant : known)
      if (edit_distance(key, meant) <= 2)
        refuse_line(member.first, "has the unknown key " + key + "; did you mean " + meant + "?");
  }
  const auto merged = own.extract("<<");
  into.merge(own);
  if (merged.empty()) return;
  const auto& sources = merged.mapped();
  for (const auto& one : sources.IsSequence() ? items_of(sources) : std::vector{sources})
    add_members(one, known, merges_left, into);
}

yaml_members members_of(const YAML::Node& node, const std::vector<std::string>& known) {
  yaml_members result;
  int merges_left = 100;
  add_members(node, known, merges_left, result);
  return result;
}

std::string addresses_in(const YAML::Node& node) {
  std::string result;
  for (const auto& one : node.IsSequence() ? items_of(node) : std::vector{node}) {
    const auto text = trimmed_acl_text(scalar_of(one));
    if (!is_address_list(text)) refuse_line(one, "has an address that cannot be read: " + text);
    if (!text.empty()) result += (result.empty() ? "" : ";") + text;
  }
  return result;
}

/// What is allowed, of sending and consuming.
std::uint8_t actions_in(const YAML::Node& at, const std::string& text) {
  const auto word = trimmed_acl_text(text);
  if (word == "PUB") return may_publish;
  if (word == "SUB") return may_subscribe;
  if (word == "PUB|SUB" || word == "SUB|PUB") return may_publish | may_subscribe;
  if (word.empty() || word == "DENY") return 0;
  refuse_line(at, "has \"" + word
                    + "\", which RocketMQ takes for DENY; write PUB, SUB, PUB|SUB or "
                      "DENY");
}

/// A later permission for the same resource replaces an earlier one.
void add_permissions(const YAML::Node& list, const std::string& kind,
                     std::map<std::string, std::uint8_t>& allowed) {
  for (const auto& one : items_of(list)) {
    const auto text = scalar_of(one);
    const auto equals = text.find('=');
    const auto name = trimmed_acl_text(text.substr(0, equals));
    if (equals == std::string::npos || name.empty())
      refuse_line(one, "must be a name, = and a permission, such as orders=PUB|SUB");
    if (name.find_first_of("* \t,") != std::string::npos)
      refuse_line(one, "must name exactly one topic or group; this file has no patterns");
    const bool is_group = kind == "Topic" && is_retry_topic({name});
    allowed[is_group ? "Group:" + name.substr(retry_topic_prefix.size()) : kind + ":" + name] =
      actions_in(one, text.substr(equals + 1));
  }
}

/// What is not allowed for a resource is refused, whatever the default says. Who may not consume
/// may not look for messages either.
void add_entries(access_user& user, const std::string& resource, std::uint8_t allowed) {
  constexpr std::uint8_t all = may_publish | may_subscribe | may_get;
  if ((allowed & may_subscribe) != 0) allowed |= may_get;
  if (allowed != 0) user.entries.push_back({resource, allowed});
  if (const std::uint8_t refused = all & ~allowed; refused != 0)
    user.entries.push_back({resource, refused, {}, false});
}

bool flag_in(const YAML::Node& node) {
  bool result = false;
  if (!node.IsNull() && !YAML::convert<bool>::decode(node, result))
    refuse_line(node, "must be true or false");
  return result;
}

void read_account(const YAML::Node& node, access_list& rules) {
  auto account =
    members_of(node, {"accessKey", "secretKey", "whiteRemoteAddress", "admin", "defaultTopicPerm",
                      "defaultGroupPerm", "topicPerms", "groupPerms"});
  const auto name = scalar_of(account["accessKey"]);
  if (name.empty()) refuse_line(node, "begins an account without an accessKey");
  if (rules.users.contains(name)) refuse_line(node, "begins a second account " + name);
  auto& user = rules.users[name];
  user.secret = scalar_of(account["secretKey"]);
  if (user.secret.empty()) refuse_line(node, "begins an account without a secretKey");
  user.trusted_sources = addresses_in(account["whiteRemoteAddress"]);
  std::map<std::string, std::uint8_t> allowed;
  add_permissions(account["groupPerms"], "Group", allowed);
  add_permissions(account["topicPerms"], "Topic", allowed);
  // An admin that lists any permission sends and consumes only as the lists and defaults say.
  const bool is_admin = flag_in(account["admin"]);
  user.is_super = is_admin && allowed.empty();
  for (const std::string kind : {"Topic", "Group"}) {
    const auto& usual = account["default" + kind + "Perm"];
    allowed[kind + ":*"] = actions_in(usual, scalar_of(usual));
  }
  for (const auto& [resource, actions] : allowed)
    add_entries(user, resource, actions);
  constexpr std::uint8_t looks = may_get | may_list; // RocketMQ 4 lets every user look
  constexpr std::uint8_t administers = looks | may_create | may_update | may_delete;
  user.entries.push_back({"*", is_admin ? administers : looks});
}

} // namespace

caf::expected<access_list> read_plain_acl(const std::string& text) {
  const auto fault = [](const YAML::Mark& at, const std::string& why) {
    return make_error(errc::invalid_parameter, "line " + std::to_string(at.line + 1) + " " + why);
  };
  try {
    access_list result;
    const auto documents = YAML::LoadAll(text);
    if (documents.empty()) return result;
    for (std::size_t i = 1; i < documents.size(); ++i)
      if (!documents[i].IsNull()) refuse_line(documents[i], "begins a second YAML document");
    auto file = members_of(documents.front(), {"globalWhiteRemoteAddresses", "accounts"});
    result.trusted_sources = addresses_in(file["globalWhiteRemoteAddresses"]);
    for (const auto& account : items_of(file["accounts"]))
      read_account(account, result);
    return result;
  } catch (const YAML::RepresentationException& problem) {
    return fault(problem.mark, problem.msg);
  } catch (const YAML::Exception& problem) {
    return fault(problem.mark, "cannot be read: " + problem.msg);
  }
}

} // namespace cafmq
