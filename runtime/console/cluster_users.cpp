#include "runtime/console/cluster_users.hpp"

#include <algorithm>
#include <utility>

#include "actors/security/authorization.hpp"
#include "actors/security/message_access.hpp"
#include "messages/codec/digest.hpp"
#include "messages/codec/trace_records.hpp"
#include "runtime/admin/node_requests.hpp"

namespace cafmq::web {

namespace {

/// Brokers would apply such rules to the console's address, not to the browser's.
bool depends_on_address(const access_list& rules, const access_user& user) {
  return !rules.trusted_sources.empty() || !user.trusted_sources.empty()
         || std::ranges::any_of(user.entries, [](const auto& one) { return !one.sources.empty(); });
}

bool may_change_anything(const access_user& user) {
  return std::ranges::any_of(user.entries, [](const access_entry& one) {
    return one.allows && (one.actions & ~(may_get | may_list)) != 0;
  });
}

} // namespace

caf::expected<rules_by_cluster> cluster_users::current(admin& cluster) {
  const auto asked = std::chrono::steady_clock::now();
  const std::lock_guard lock{mutex_};
  if (fetch_began_ <= asked) {
    fetch_began_ = std::chrono::steady_clock::now();
    problem_ = fetch(cluster);
  }
  if (problem_) return problem_;
  return rules_;
}

caf::error cluster_users::fetch(admin& cluster) {
  const auto listed = cluster.brokers();
  if (!listed) return make_error(listed.code(), listed.message());
  auto brokers = *listed;
  if (brokers.empty()) return make_error(errc::service_not_available, "no broker is running");
  std::stable_partition(brokers.begin(), brokers.end(), [&](const broker_info& one) {
    return sources_[one.cluster.value] == one.address;
  });
  rules_by_cluster found;
  std::map<std::string, caf::error> failures;
  for (const auto& broker : brokers) {
    const auto& name = broker.cluster.value;
    if (found.contains(name)) continue;
    const auto& known = rules_[name];
    const auto answer = ask_as_node<access_rules>(cluster, broker, get_access_rules{known.digest});
    if (!answer && answer.code() == errc::no_permission) continue; // it has no users
    if (!answer) {
      failures[name] = make_error(answer.code(), answer.message());
      continue;
    }
    failures.erase(name);
    found[name] = gateway::rules_in(*answer, known);
    sources_[name] = broker.address;
  }
  rules_ = std::move(found);
  if (!failures.empty()) return failures.begin()->second;
  if (!rules_.empty()) return {};
  return make_error(
    errc::not_supported,
    "the brokers have no users (broker.aclEnable), or do not share them with this client");
}

std::optional<cluster_login> cluster_login::make(const rules_by_cluster& clusters,
                                                 const std::string& name,
                                                 const std::string& password,
                                                 const ip_address& from) {
  if (clusters.empty() || password.empty()) return std::nullopt;
  // Digests, so that the time of the comparison says nothing about the secret.
  const auto is_password = [stated = sha256_hex(password)](std::string_view secret) {
    return sha256_hex(secret) == stated;
  };
  cluster_login login;
  login.name_ = name;
  login.password_ = password;
  bool is_reader = true;
  for (const auto& [cluster, shared] : clusters) {
    const auto user = shared.rules->users.find(name);
    if (user == shared.rules->users.end() || !is_password(user->second.secret)) return std::nullopt;
    access_list own{{}, {*user}, shared.rules->applies_policies};
    own.users.begin()->second.trusted_sources.clear();
    auto who = gateway::principal::authenticate(std::make_shared<const access_list>(std::move(own)),
                                                {name, from, is_password});
    if (!who) return std::nullopt;
    if (!who->is_super() && depends_on_address(*shared.rules, user->second))
      login.obstacle_ = "the permissions of user " + name
                        + " depend on its address, so it has read-only access here; use cafmq";
    if (!who->has_policies() || may_change_anything(user->second)) is_reader = false;
    login.principals_.emplace(cluster, std::move(*who));
  }
  if (is_reader)
    login.obstacle_ =
      "user " + name + " has no permissions but Get and List, so it has read-only access";
  return login;
}

caf::error cluster_login::check_page(std::string_view page) const {
  // Brokers authorize changes themselves.
  if (page == "self" || page == "plan" || page == "apply") return {};
  for (const auto& [cluster, who] : principals_)
    if (auto why = page == "access" ? gateway::authorize(who, cluster, access_request{})
                                    : gateway::authorize(who, cluster, gateway::inspect_broker{}))
      return why;
  return {};
}

bool cluster_login::may_administer() const {
  return std::ranges::any_of(principals_, [](const auto& one) {
    return !gateway::authorize(one.second, one.first, gateway::administer_broker{});
  });
}

bool cluster_login::may_read(const received_message& message) const {
  const gateway::message_origin origin{
    message.queue_topic(), message.property("REAL_TOPIC"), message.property(property::retry_topic),
    message.queue_topic() == trace_topic ? message.body() : std::string_view{}};
  return std::ranges::all_of(
    principals_, [&](const auto& one) { return gateway::may_read(one.second, origin); });
}

client_config cluster_login::client_for_changes(client_config console, bool is_trusted) const {
  if (is_trusted
      && std::ranges::all_of(principals_, [](const auto& one) { return one.second.is_super(); }))
    return console;
  console.protocol = client_protocol::rocketmq;
  console.use_tls |= std::exchange(console.tls_if_offered, false);
  console.access_key = name_;
  console.secret_key = password_;
  return console;
}

} // namespace cafmq::web
