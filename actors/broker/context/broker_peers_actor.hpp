#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/broker/context/broker_context_actor.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/connector.hpp"
#include "messages/errors.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/ordering.hpp"
#include "messages/producing.hpp"
#include "messages/send_receipt.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

/// Reaches the masters of the other broker names, over one connection to each. It runs in the
/// broker's actor.
class broker_peers {
public:
  using layout_reports = std::map<broker_name, caf::expected<layout_report>>;
  /// By turn; null if none is connected.
  using name_servers = std::function<name_server_handle(std::size_t)>;

  broker_peers(const broker_context& broker, connector_handle connector, name_servers servers)
      : broker_(broker), connector_(std::move(connector)), name_server_(std::move(servers)) {}

  /// Asks a name server for the brokers of the topic, and for all addresses.
  void look_up(const topic_name& topic,
               const std::function<void(caf::expected<std::set<broker_name>>)>& then);
  /// Those of the topic that have a master which responds to the name server. It fails while that
  /// is starting.
  void find_masters(const topic_name& topic,
                    const std::function<void(caf::expected<std::set<broker_name>>)>& then);
  /// Those of the topic that the name server expects back. Call it after `look_up`.
  void find_missing(const topic_name& topic,
                    const std::function<void(caf::expected<std::set<broker_name>>)>& then);
  /// The other brokers of CafMQ that have the topic, also if they are missing or have just got it.
  void find_others_with(const topic_name& topic,
                        const std::function<void(caf::expected<std::set<broker_name>>)>& then);
  /// It fails if only missing brokers have the topic, or if no name server can tell.
  void check_not_missing(const topic_name& topic, const confirmation& then);
  /// Whether a name server has listed any broker yet.
  bool knows_brokers() const { return !brokers_.empty(); }
  /// Whether the name server expects it back.
  bool is_missing(const broker_name& broker) const;
  void use_next_name_server() { ++name_server_turn_; }

  void ask_for_layouts(const std::set<broker_name>& brokers, const get_layout& request,
                       const std::function<void(const layout_reports&)>& then);
  /// The receipt has the address of that broker's master, and its messages also have the name.
  /// After a failure, the address is looked up again.
  void forward(const broker_name& broker, const send_batch& batch,
               const std::function<void(const caf::expected<send_receipt>&)>& then);
  void forward(const broker_name& broker, const end_transactions& decisions,
               const std::function<void(const caf::expected<transactions_ended>&)>& then);
  /// Whether this error of `forward` can end with a new master or a new layout.
  static bool is_unreachable(const caf::error& why);
  /// Whether forwarded sends have failed like that for longer than an election usually takes.
  bool is_failing(const broker_name& broker) const;
  /// Of the other brokers that respond.
  void ask_for_demands(const group_name& group,
                       const std::function<void(const std::vector<std::int64_t>&)>& then);
  /// False when the dead actor was not another broker.
  bool forget(const caf::actor_addr& who);

private:
  using on_link = std::function<void(const caf::expected<broker_link>&)>;

  struct failure_run {
    caf::actor_clock::time_point first;
    caf::actor_clock::time_point last;
  };

  void link_to(const std::string& address, const on_link& then);
  void note_failure(const broker_name& broker, const topic_name& topic);
  /// The master, or for a group the replica that serves it.
  template <class Reply, class Request>
  void ask_peer(const broker_name& broker, const Request& request,
                const std::function<void(const caf::expected<Reply>&)>& then);

  const broker_context& broker_;
  connector_handle connector_;
  name_servers name_server_;
  std::size_t name_server_turn_ = 0;
  std::vector<broker_route> brokers_;        ///< as a name server has listed them last
  std::vector<missing_broker> missing_;      ///< likewise
  std::map<std::string, broker_link> links_; ///< by address
  std::map<std::string, std::vector<on_link>> dials_;
  std::map<broker_name, failure_run> failures_;
  caf::actor_clock::time_point next_look_up_{}; ///< after a failure
};

} // namespace cafmq
