#include "runtime/cli/security/console_review.hpp"

#include <fstream>
#include <iterator>
#include <set>
#include <stdexcept>

#include "runtime/console/cluster_users.hpp"
#include "runtime/console/user_list.hpp"

namespace cafmq::program {

namespace {

caf::expected<web::rules_by_cluster> users_at(const client_config& config) {
  try {
    admin cluster{client{config, {.log = [](const log_line&) {}}}};
    return web::cluster_users{}.current(cluster);
  } catch (const std::invalid_argument& problem) {
    return make_error(errc::invalid_parameter, problem.what());
  }
}

} // namespace

std::vector<symptom> review_console_users(const std::string& file, const client_config& cluster) {
  std::ifstream text{file};
  if (text.peek() == std::ifstream::traits_type::eof()) return {};
  web::user_list listed;
  listed.read({std::istreambuf_iterator<char>{text}, {}});
  const auto clusters = users_at(cluster);
  if (!clusters && code_of(clusters.error()) == errc::not_supported) return {};
  if (!clusters)
    return {{symptom::weight::note,
             "the passwords in " + file
               + " were not compared with the cluster's: " + sentence(clusters.error()),
             "Repeat this command while the cluster runs."}};
  std::set<std::string> stale;
  for (const auto& one : *clusters)
    for (const auto& [name, user] : one.second.rules->users)
      if (listed.has_other_password(name, user.is_enabled ? user.secret : std::string{}))
        stale.insert(name);
  std::vector<symptom> found;
  found.reserve(stale.size());
  for (const auto& name : stale)
    found.push_back(
      {symptom::weight::risk,
       std::string{file}
         .append(" holds a replaced password of user ")
         .append(name)
         .append(": the brokers refuse it, but it opens each console that reads this file"),
       "Remove that line, and set console.clusterUsers: docs/security.md#console-login"});
  return found;
}

} // namespace cafmq::program
