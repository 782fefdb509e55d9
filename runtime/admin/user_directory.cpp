#include "runtime/admin/user_directory.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "messages/remoting/access_bodies.hpp"
#include "runtime/admin/changes/change_plan.hpp"

namespace cafmq {

namespace {

bool has_not_served_users(const result<access_answer>& answer) {
  return !answer
         && (answer.code() == errc::broker_not_exist || answer.code() == errc::no_permission);
}

} // namespace

client_config with_time_for_users(client_config config) {
  constexpr std::chrono::milliseconds patience{15'000};
  config.mq_client_api_timeout = std::max(config.mq_client_api_timeout, patience);
  return config;
}

failure failure_in(const access_answer& answer) {
  const auto code = static_cast<remoting::response_code>(answer.code);
  return {code == remoting::response_code::invalid_parameter ? errc::invalid_parameter
          : code == remoting::response_code::no_permission   ? errc::no_permission
                                                             : errc::system_error,
          answer.remark};
}

user_directory::user_directory(admin& cluster, const std::string& name) : cluster_(&cluster) {
  std::set<std::string> clusters;
  for (auto& broker : value_or_refuse(cluster.brokers()))
    if (name.empty() || broker.cluster.value == name) {
      clusters.insert(broker.cluster.value);
      brokers_.push_back(std::move(broker));
    }
  if (brokers_.empty())
    throw unknown_name{{{errc::broker_not_exist,
                         "no broker is running" + (name.empty() ? "" : " in cluster " + name)
                           + ", so the users are unknown; cafmq cluster show lists the brokers"}}};
  if (clusters.size() > 1)
    refuse(errc::invalid_parameter,
           "each cluster has its own users; name one with --cluster, such as " + *clusters.begin());
  std::stable_partition(brokers_.begin(), brokers_.end(),
                        [](const broker_info& one) { return one.id == 0; });
}

result<access_answer> user_directory::ask(const access_request& request) const {
  auto answer = cluster_->access(brokers_.front(), request);
  for (std::size_t next = 1; next < brokers_.size() && has_not_served_users(answer); ++next)
    if (auto other = cluster_->access(brokers_[next], request); !has_not_served_users(other))
      answer = std::move(other);
  return answer;
}

std::string user_directory::fetch(remoting::request_code code, const std::string& user) const {
  auto answer = value_or_refuse(ask({static_cast<std::int32_t>(code), {{"username", user}}}));
  if (answer.code != 0) refuse_change(failure_in(answer));
  return std::move(answer.body);
}

std::optional<user_directory::found_user> user_directory::find(const std::string& name) const {
  const auto body = fetch(remoting::request_code::get_user, name);
  if (body.empty()) return std::nullopt;
  auto policies = fetch(remoting::request_code::get_acl, name);
  auto user = remoting::read_listed_user(body, policies);
  if (!user) refuse(user.error());
  return found_user{std::move(*user), std::move(policies)};
}

user_directory::found_user user_directory::require(const std::string& name) const {
  auto found = find(name);
  if (!found)
    throw unknown_name{{{errc::invalid_parameter,
                         "there is no user " + name + "; cafmq user list shows the users"}}};
  return *std::move(found);
}

} // namespace cafmq
