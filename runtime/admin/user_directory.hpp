#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/client_config.hpp"
#include "messages/access.hpp"
#include "messages/remoting/codes.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq {

/// The refusal of a user or cluster that does not exist. No error code stands for that.
struct unknown_name : refused {};

/// A broker waits for the other brokers before it confirms a change of a user.
client_config with_time_for_users(client_config config);

/// The users of one cluster. Any of its brokers serves them, and passes changes on to the others.
/// Functions throw `refused`.
class user_directory {
public:
  /// `name` may be empty if there is only one cluster. `cluster` must outlive the directory.
  user_directory(admin& cluster, const std::string& name);

  /// Asks the first broker that can be reached and has users.
  result<access_answer> ask(const access_request& request) const;
  /// The body of a response that is no refusal.
  std::string fetch(remoting::request_code code, const std::string& user = {}) const;

  struct found_user {
    access_user user;     ///< without its password
    std::string policies; ///< as the broker has sent them
  };
  std::optional<found_user> find(const std::string& name) const;
  found_user require(const std::string& name) const;

  admin& cluster() const { return *cluster_; }
  const std::vector<broker_info>& brokers() const { return brokers_; }

private:
  admin* cluster_;
  std::vector<broker_info> brokers_; ///< at least one; masters first
};

failure failure_in(const access_answer& answer);

} // namespace cafmq
