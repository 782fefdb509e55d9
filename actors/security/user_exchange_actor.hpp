#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "messages/connector.hpp"
#include "messages/errors.hpp"
#include "messages/user_exchange.hpp"

namespace cafmq::gateway {

/// A broker's place in its cluster.
struct cluster_position {
  connector_handle connector;
  std::vector<std::string> name_servers;
  std::vector<std::string> controllers;
  std::string cluster;
  std::string broker;
  std::int64_t member = 0; ///< its broker id
  std::string address;
};

struct exchange_result {
  bool has_name_server = false;        ///< one has answered
  bool is_registered = false;          ///< the other brokers can find this one
  std::set<std::string> confirmed{};   ///< by `replica_name`
  std::vector<std::string> failures{}; ///< a sentence for each broker that has not confirmed
  std::vector<std::string> apache{};   ///< Apache's brokers, which do not replicate users
  std::size_t exempt_replicas = 0;     ///< of this broker's name: Apache's, or without users
};

/// Exchanges the table of users with the other brokers of the cluster. It lives in the state of
/// an actor, in which the callbacks run.
class user_exchange {
public:
  using on_result = std::function<void(const exchange_result&)>;
  /// Takes the table of another broker.
  using on_table = std::function<caf::error(const std::string& text)>;

  user_exchange(caf::scheduled_actor* self, cluster_position position, on_table merge);

  const cluster_position& position() const { return position_; }

  /// Sends `request` to every other broker. If it has a table, each replica that the controllers
  /// could elect as this broker's master must confirm it, even one that no name server lists.
  void run(exchange_users request, const on_result& done);

private:
  using shared_result = std::shared_ptr<exchange_result>;

  template <class Connect, class Reply, class Request>
  void ask(const std::string& address, const Request& request,
           const std::function<void(const caf::expected<Reply>&)>& done);
  void find_peers(const shared_result& result, const std::function<void()>& done);
  void take_answer(const std::string& address, const std::string& broker,
                   const caf::expected<users_exchanged>& answer, exchange_result& result) const;
  void check_in_sync(const shared_result& result, const on_result& done);

  caf::scheduled_actor* self_;
  cluster_position position_;
  on_table merge_;
  std::map<std::string, std::string> peers_; ///< broker names by address
  std::map<std::string, caf::actor> links_;  ///< by address
};

} // namespace cafmq::gateway
