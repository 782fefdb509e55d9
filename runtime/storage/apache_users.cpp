#include "runtime/storage/apache_users.hpp"

#include <nlohmann/json.hpp>
#include <stdexcept>

#include "messages/remoting/access_bodies.hpp"
#include "runtime/storage/rocksdb_reader.hpp"

namespace cafmq {

namespace {

/// Apache stores its enumerations as codes from 1. Throws for one that has no name here.
std::string name_of_code(const nlohmann::json& code, const std::vector<std::string>& names) {
  const auto& name = names.at(code.get<std::size_t>() - 1);
  if (name.empty()) throw std::out_of_range{"no name"};
  return name;
}

std::string resource_of(const nlohmann::json& stored) {
  auto type = name_of_code(stored.at("resourceType"), {"*", "Cluster", "", "Topic", "Group"});
  if (type == "*") return type;
  const auto pattern = name_of_code(stored.at("resourcePattern"), {"any", "literal", "prefix"});
  const auto name = pattern == "any" ? "" : stored.at("resourceName").get<std::string>();
  return type + ":" + name + (pattern == "literal" ? "" : "*");
}

nlohmann::json policy_entry_of(const nlohmann::json& stored) {
  auto actions = nlohmann::json::array();
  for (const auto& code : stored.at("actions"))
    actions.push_back(
      name_of_code(code, {"All", "", "Pub", "Sub", "Create", "Update", "Delete", "Get", "List"}));
  nlohmann::json entry{{"resource", resource_of(stored.at("resource"))},
                       {"actions", actions},
                       {"decision", name_of_code(stored.at("decision"), {"Allow", "Deny"})}};
  if (const auto sources = "/environment/sourceIps"_json_pointer; stored.contains(sources))
    entry["sourceIps"] = stored.at(sources);
  return entry;
}

nlohmann::json policies_of(const nlohmann::json& stored) {
  auto policies = nlohmann::json::array();
  for (const auto& policy : stored.value("policies", nlohmann::json::array())) {
    auto entries = nlohmann::json::array();
    for (const auto& entry : policy.value("entries", nlohmann::json::array()))
      entries.push_back(policy_entry_of(entry));
    if (!entries.empty())
      policies.push_back(
        {{"policyType", name_of_code(policy.at("policyType"), {"Custom", "Default"})},
         {"entries", entries}});
  }
  return policies;
}

nlohmann::json apache_user_of(const nlohmann::json& stored) {
  const auto field = [&](const char* key, int usual) {
    return stored.value(key, nlohmann::json(usual));
  };
  return {{"username", stored.at("username")},
          {"password", stored.at("password")},
          {"userType", name_of_code(field("userType", 2), {"Super", "Normal"})},
          {"userStatus", name_of_code(field("userStatus", 1), {"enable", "disable"})}};
}

} // namespace

caf::expected<std::string> convert_apache_users(const std::map<std::string, std::string>& users,
                                                const std::map<std::string, std::string>& acls) {
  nlohmann::json file{{"users", nlohmann::json::array()}, {"acls", nlohmann::json::array()}};
  std::string subject;
  try {
    for (const auto& [name, stored] : users) {
      subject = "the user " + name;
      file["users"].push_back(apache_user_of(nlohmann::json::parse(stored)));
    }
    for (const auto& [key, stored] : acls) {
      subject = "a policy of " + key;
      if (!users.contains(key.substr(key.find(':') + 1))) continue; // it applies to nobody
      if (const auto policies = policies_of(nlohmann::json::parse(stored)); !policies.empty())
        file["acls"].push_back({{"subject", key}, {"policies", policies}});
    }
  } catch (const std::exception&) { // its text may quote a password
    return make_error(errc::invalid_parameter,
                      subject + " has a form that CafMQ does not know; change it with mqadmin");
  }
  auto text = file.dump(2) + "\n";
  if (const auto checked = remoting::read_access_file(text); !checked) return checked.error();
  return text;
}

caf::expected<std::string> read_apache_users(const std::string& root) {
  const auto users = read_rocksdb(root + "/config/users");
  if (!users) return users.error();
  if (!is_rocksdb(root + "/config/acls")) return convert_apache_users(*users, {});
  const auto acls = read_rocksdb(root + "/config/acls");
  if (!acls) return acls.error();
  return convert_apache_users(*users, *acls);
}

} // namespace cafmq
