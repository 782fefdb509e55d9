#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/gateway/broker_port_actor.hpp"
#include "actors/gateway/caller.hpp"
#include "actors/gateway/leased_rules.hpp"
#include "actors/gateway/memory_budget.hpp"
#include "actors/gateway/proxy_routing.hpp"
#include "actors/gateway/request_table.hpp"
#include "actors/gateway/send_preparation.hpp"
#include "actors/support/shared_monitors_actor.hpp"
#include "messages/client.hpp"
#include "messages/client_addresses.hpp"
#include "messages/client_producing.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq::gateway {

/// The relay's reminder, which its session passes to `broker_relay::wake`.
struct relay_due {};

class broker_relay;
struct relay_link;

/// One try of a request at one broker. Copies are the same try. Its callbacks may come after the
/// request has gone on to another broker, or has ended.
class relay_attempt {
public:
  const broker_port& port() const;
  const principal& who() const { return state_->who; }
  /// The broker's name and cluster, and where the client is.
  const session_facts& facts() const;
  /// What `relay_request::choose` has chosen.
  const message_queue& queue() const { return state_->queue; }
  /// An earlier try may have been carried out.
  bool is_repeated() const { return state_->is_repeated; }

  /// Ends the request. False: it has ended before, so the client must not hear of this result.
  [[nodiscard]] bool succeed() const;
  /// As the error callback of a broker's request: the relay tries again, or ends the request.
  void operator()(const caf::error& why) const;

  // What takes more than one call of `port`. Each passes its error to this attempt.

  /// Sends that arrive together are stored as one batch, and a repeated one is not stored twice.
  void send(translated_send prepared,
            std::function<void(const send_receipt&, const sent_messages&)> done) const;
  /// Pre: it has receipts, all of one topic.
  void settle(const settle_popped& request, on_reply<popped_settled> done) const;
  void end_transaction(const topic_name& topic, const group_name& group,
                       const transaction_decision& decision, log_position origin,
                       const on_reply<transactions_ended>& done) const;
  void recall(const recall_message& wanted, const on_reply<message_recalled>& done) const;
  /// `done` gets the settings of the group.
  void join(const join_consumer_group& member, const on_reply<group_settings>& done) const;
  /// `done` gets the broker's maxMessageSize.
  void join(const join_producer_group& member, const on_reply<std::int32_t>& done) const;

private:
  friend class broker_relay;

  struct state {
    broker_relay* relay = nullptr;
    std::uint64_t request = 0;
    std::uint32_t number = 0;
    std::shared_ptr<relay_link> link;
    message_queue queue;
    bool is_repeated = false;
    principal who{};
    std::size_t bytes = 0; ///< counted at the link until the last copy is gone

    ~state();
  };

  explicit relay_attempt(std::shared_ptr<const state> shared) : state_(std::move(shared)) {}
  void confirm_topic(std::string_view waiting_topic, const std::string& unique_key,
                     const topic_name& topic, const on_reply<bool>& done) const;
  void confirm_half(const transaction_decision& decision, const topic_name& topic,
                    const on_reply<bool>& done) const;

  std::shared_ptr<const state> state_;
};

struct relay_request {
  std::shared_ptr<const caller> from;
  topic_name topic; ///< whose route leads to the broker
  replica_use use = replica_use::master;
  std::chrono::steady_clock::time_point deadline{};
  std::size_t bytes = 0;      ///< that each try sends, if they are many
  bool waits_if_busy = false; ///< else system_busy ends the request
  /// Asked for each try, until one has an unknown outcome: then its queue stays.
  std::function<caf::expected<message_queue>(const topic_route&)> choose{};
  std::function<void(const relay_attempt&)> run{};
  /// Also: topic_not_exist; no_permission, if authentication fails; request_timeout.
  on_error failed{};
};

struct relay_parts {
  local_name_server_handle name_server; ///< of this process
  session_facts client;                 ///< without the broker's part
  std::shared_ptr<leased_rules> users;
  std::shared_ptr<shared_monitors> monitors;
  std::function<void(const topic_name&)> route_changed;
  client_transport transport = client_transport::clear_text;
  std::shared_ptr<memory_account> memory{};
};

/// Takes the requests of a proxy's client to whichever broker serves them, also in another process.
/// While there is none it holds them, and it repeats those that a failover has left unanswered.
/// Each try is authenticated with the users of its broker, and authorized by a `broker_port`.
///
/// It lives in the state of a session actor, in which the callbacks run. The session passes on
/// `relay_due`, `topic_route_changed` and down messages.
class broker_relay {
public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr std::size_t requests_max = 8'192;

  broker_relay(caf::scheduled_actor* session, relay_parts parts);
  ~broker_relay();

  /// Either an attempt succeeds or `failed` is called, by the deadline and maybe at once.
  void submit(relay_request wanted);
  /// The session calls it when it has decoded all input that has arrived.
  void flush();
  /// Calls `done` with the topic's route, which is kept current from then on. The last route stays
  /// when all brokers have left it.
  void find_route(const topic_name& topic, const on_reply<topic_route>& done,
                  const on_error& failed);

  /// It pings the master, so call it for each send. One that only waits for its disk or its slaves
  /// responds to that.
  master_state state_of(const broker_route& broker);

  /// A topic for each registered broker, for a request that names none.
  void find_broker_topics(const on_reply<std::vector<topic_name>>& done, const on_error& failed);

  /// Before the session ends. A broker would keep its monitor for as long as it runs.
  void close();
  void wake();
  void take_route(const topic_route& route);
  void take_down(const caf::actor_addr& who);
  /// Renews the route subscription. The session calls it at least every 30 s.
  void poll_routes();

private:
  friend class relay_attempt;

  struct open_request {
    relay_request wanted;
    message_queue queue{};
    std::shared_ptr<relay_link> link{}; ///< of the current try; null: it is held
    std::uint32_t tries = 0;
    caf::error last_error{};
  };

  struct known_route {
    std::optional<topic_route> route; ///< nothing: the name server is being asked
    std::vector<std::pair<on_reply<topic_route>, on_error>> waiting;
  };

  time_point now() const { return session_->clock().now(); }
  void remind();
  void subscribe();
  void ask_for_routes();
  bool has_room();
  void fail_route(const topic_name& topic, const caf::error& why);
  open_request* find_try(std::uint64_t id, std::uint32_t number);
  std::string_view address_for(const open_request& request) const;
  void start(std::uint64_t id);
  void start_held();
  void repeat(std::uint64_t id, attempt_end how);
  void fail(std::uint64_t id, const caf::error& why);
  void fail_try(std::uint64_t id, std::uint32_t number, const caf::error& why);
  void find_link(const broker_route& broker, const std::string& address);
  void fetch_terms(const std::shared_ptr<relay_link>& link);
  void await_users(const std::shared_ptr<relay_link>& link, on_error then);
  void serve_awaiting(const std::shared_ptr<relay_link>& link);
  void fetch_rules(const std::shared_ptr<relay_link>& link, const on_error& done);
  void run(std::uint64_t id, std::uint32_t number);

  caf::scheduled_actor* session_;
  relay_parts parts_;
  std::map<topic_name, known_route> routes_;
  /// By address. Null: the name server is being asked.
  std::map<std::string, std::shared_ptr<relay_link>, std::less<>> links_;
  request_table<open_request> requests_;
  std::vector<topic_name> unasked_routes_;
  bool is_asking_routes_ = false;
  bool is_flush_due_ = false;
  std::size_t route_waiters_ = 0;
  memory_lease memory_{parts_.memory};
  time_point reminder_ = time_point::max();
};

} // namespace cafmq::gateway

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::relay_due)
