#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/gateway/client_limits.hpp"
#include "actors/gateway/session_facts.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/client_software.hpp"
#include "actors/security/authorization.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/live_config.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/recall.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/admin/users.hpp"
#include "messages/codec/record.hpp"
#include "messages/connector.hpp"
#include "messages/consuming.hpp"
#include "messages/errors.hpp"
#include "messages/gateway_requests.hpp"
#include "messages/groups.hpp"
#include "messages/handles/gateway_host.hpp"
#include "messages/lite.hpp"
#include "messages/local_send.hpp"
#include "messages/send_receipt.hpp"
#include "messages/transactions.hpp"

namespace cafmq {
struct lag_snapshot;
} // namespace cafmq

namespace cafmq::gateway {

class access_desk;

template <class Reply>
using on_reply = std::function<void(const Reply&)>;
using on_error = std::function<void(const caf::error&)>;

/// Requests that `inspect_broker` covers: they read metadata only.
template <class Request>
inline constexpr bool is_inspection =
  std::is_same_v<Request, describe_group> || std::is_same_v<Request, get_topic_stats>;

/// How a broker reaches its controllers.
struct controller_access {
  connector_handle connector{};
  std::vector<std::string> addresses{};
  std::shared_ptr<const live_config> live{}; ///< where set, it has the present addresses
};

/// Gets the broker's users as they are now.
using rules_source =
  std::function<void(const on_reply<std::shared_ptr<const access_list>>&, const on_error&)>;

/// The only way from a protocol adapter to its broker. Every call names its principal and is
/// authorized; refusals and administrative changes go to the audit log. It lives in the state of a
/// session actor, in which the callbacks run; a refusal calls `failed` before the call returns.
class broker_port {
public:
  broker_port() = default;
  /// To a broker in this process.
  broker_port(caf::scheduled_actor* session, const gateway_host_handle& broker,
              const session_facts& facts, controller_access controllers = {});
  /// To a broker in another process.
  broker_port(caf::scheduled_actor* session, broker_handle broker, const session_facts& facts);

  /// With it, a pull or pop is authorized again when its messages arrive.
  void follow_users(rules_source source) { current_rules_ = std::move(source); }

  /// It differs for each process, and for each start of one.
  caf::actor_addr broker_address() const { return broker_.address(); }
  const ip_address& client_address() const { return client_address_; }
  std::chrono::steady_clock::time_point now() const { return session_->clock().now(); }

  /// For a request that was refused before it had a principal. `user` is what it claims.
  void log_refusal(std::string_view user, const caf::error& why) const;

  /// Whether to show something that the client has not named. It logs nothing.
  template <class Operation>
  bool permits(const principal& who, const Operation& operation) const {
    return !gateway::authorize(who, cluster_, operation);
  }

  /// For what a session serves from memory, or must refuse as a whole before it begins.
  template <class Operation>
  [[nodiscard]] caf::error authorize(const principal& who, const Operation& operation) const {
    if constexpr (std::is_same_v<Operation, pop_lite>) {
      return authorize(who, operation.pop);
    } else {
      auto refused = check_limits(operation);
      if (!refused) refused = gateway::authorize(who, cluster_, operation);
      if (refused) log_refusal(who.name(), refused);
      return refused;
    }
  }

  template <class Request, class OnReply, class OnError>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most branches move them
  void request(const principal& who, Request message, OnReply done, OnError failed) const {
    if (auto refused = authorize(who, message)) return failed(refused);
    if constexpr (std::is_same_v<Request, end_transactions>)
      decide(who, std::move(message)).then(std::move(done), std::move(failed));
    else if constexpr (std::is_same_v<Request, view_message>)
      view(who, message, std::move(done), std::move(failed));
    else if constexpr (std::is_same_v<Request, query_messages>)
      query(who, std::move(message), std::move(done), std::move(failed));
    else if constexpr (std::is_same_v<Request, access_request>)
      ask_keeper(who, std::move(message), std::move(done), std::move(failed));
    else if constexpr (administrative_change<Request>)
      change(who, target_of<Request>(), message, std::move(done), std::move(failed));
    else if constexpr (std::is_same_v<Request, pull_messages>)
      pull({who, std::move(message), std::move(done), std::move(failed)});
    else if constexpr (std::is_same_v<Request, pop_messages> || std::is_same_v<Request, pop_lite>)
      pop(who, std::move(message), std::move(done), std::move(failed));
    else
      forward(std::move(message)).then(std::move(done), std::move(failed));
  }

  /// Error: not_supported, if this broker does not use the controller at `address`.
  template <class Request, class OnReply, class OnError>
  void ask_controller(const principal& who, const std::string& address, const Request& message,
                      const OnReply& done, const OnError& failed) const {
    if (auto refused = authorize(who, message)) return failed(refused);
    const auto ask = [=, this](const controller_link& link) {
      const auto& controller = link.handle;
      if constexpr (administrative_change<Request>)
        change(who, controller, message, done, failed);
      else
        make_request(session_, controller, remote_limit, message).then(done, failed);
    };
    connect(address, ask, failed);
  }

  /// For a message without a response.
  template <class Notice>
  caf::error notify(const principal& who, Notice message) const {
    if (auto refused = authorize(who, message)) return refused;
    broker_->eq_impl(caf::make_message_id(), session_->ctrl(), session_->context(),
                     std::move(message));
    return {};
  }

  /// Tells the broker what a client says of itself. Any user may, and no response comes.
  void announce(const principal& who, const client_id& client,
                const client_software& software) const;

  /// Joins a producer group of the broker in this process. The member is asked only about
  /// transactions that its user may decide, by the rules that `users` has at that time.
  void join_producers(const principal& who, const join_producer_group& member,
                      std::shared_ptr<const access_desk> users, const on_reply<group_joined>& done,
                      const on_error& failed) const;

  /// A part of a view of the whole broker, which needs no permission on each topic and group.
  template <class Request, class OnReply, class OnError>
  void inspect(const principal& who, Request message, OnReply done, OnError failed) const {
    static_assert(is_inspection<Request>);
    if (auto refused = authorize(who, inspect_broker{})) return failed(refused);
    forward(std::move(message)).then(std::move(done), std::move(failed));
  }

  /// The same for the lag of all groups. Pre: the broker is in this process.
  void inspect_lag(const principal& who, const on_reply<lag_snapshot>& done,
                   const on_error& failed) const;

  // Operations that take several requests, or other permissions than their requests.

  /// For the group's own consumers: it needs SUB or GET on the group, and creates nothing. A group
  /// that does not exist has the defaults. The broker may be in another process.
  void consumer_settings(const principal& who, const group_name& group,
                         const on_reply<group_settings>& done, const on_error& failed) const;

  void all_settings(const principal& who, const on_reply<group_settings_table>& done,
                    const on_error& failed) const;

  /// Sets how a group consumes a topic. Errors: topic_not_exist, group_not_exist.
  void set_request_mode(const principal& who, const group_name& group, const topic_name& topic,
                        request_mode mode, const on_error& done) const;

  void count_traffic(const principal& who, get_recent_traffic wanted,
                     const on_reply<recent_traffic>& done, const on_error& failed) const;

  void clean_up(const principal& who, run_retention wanted, const on_error& done) const;

  /// With autoCreateSubscriptionGroup, creates a group that does not exist, as Apache's broker
  /// does.
  void read_settings(const principal& who, const group_name& group, on_reply<group_updated> done,
                     on_error failed) const;

  /// A change of nothing reads the settings of a group, which needs no more than to look at it.
  void read_or_update(const principal& who, const update_group& wanted,
                      const on_reply<group_updated>& done, const on_error& failed) const;

  /// Needs the permission to send to the topic of the message that it finds.
  void recall_by_key(const principal& who, const std::string& unique_key,
                     const on_reply<message_recalled>& done, const on_error& failed) const;

  /// Clients look for the retry topic of their group before it has a message. An existing one is
  /// not an error.
  void ensure_retry_topic(const principal& who, const group_name& group,
                          const on_error& done) const;

  /// Creates the topic of a send with the queues that its producer expects, as far as TBW102 has
  /// that many. `done` is called in any case: the send itself reports what is wrong.
  void create_for_send(const principal& who, const local_send& batch, std::int32_t queues,
                       const std::function<void()>& done) const;

  /// The committed offset. Without one it is 0 while the queue has lost nothing to retention, so
  /// that a new group gets what is sent while it starts; else `no_offset`.
  void find_start(const principal& who, const group_name& group, const local_queue& queue,
                  const on_reply<queue_offset>& done, const on_error& failed) const;

  /// Stores the message at `position` for a retry, or as a dead letter.
  void send_back(const principal& who, return_messages options, log_position position,
                 const on_reply<send_receipt>& done, const on_error& failed) const;

  /// `done` gets the new offsets.
  void reset(const principal& who, const reset_group& wanted,
             const on_reply<std::vector<queue_position>>& done, const on_error& failed) const;

private:
  /// For changes and controllers, where another node may fall silent.
  static constexpr std::chrono::seconds remote_limit{60};

  struct open_pull {
    principal who;
    pull_messages request;
    on_reply<pulled_messages> done;
    on_error failed;
    std::chrono::steady_clock::time_point queued{};
  };
  /// The pulls of one group from one queue.
  struct pull_window {
    std::size_t running = 0;
    std::size_t pulled_bytes = 0; ///< since the first one has had to wait
    std::list<open_pull> waiting; ///< bounded by the connection's limit of open requests
  };
  using pull_windows = std::map<std::pair<group_name, local_queue>, pull_window>;

  audit::origin origin_of(std::string_view user) const {
    return {std::string{user}, client_address_.text(), client_port_};
  }

  template <class Handle, class Request>
  void change(const principal& who, const Handle& to, const Request& message,
              const on_reply<reply_to<Handle, Request>>& done, const on_error& failed) const {
    // The entry must be written even if the client, and so this session, goes away first.
    const auto entry =
      std::make_shared<audit::pending_change>(origin_of(who.name()), change_text(message));
    make_request(session_, to, remote_limit, message)
      .then(
        [=](const reply_to<Handle, Request>& reply) {
          entry->finish({});
          done(reply);
        },
        [=](const caf::error& why) {
          entry->finish(why);
          failed(why);
        });
  }

  /// What is no wire struct needs a broker in this process.
  template <class Request>
  const auto& target_of() const {
    if constexpr (detail::wire_struct<Request>)
      return broker_;
    else
      return host_;
  }
  template <class Request>
  pending_response<reply_to<gateway_host_handle, Request>> forward(Request message) const {
    return make_request(session_, target_of<Request>(), caf::infinite, std::move(message));
  }
  pending_response<send_receipt> forward(local_send batch) const;
  pending_response<transactions_ended> decide(const principal& who,
                                              end_transactions decisions) const;
  void view(const principal& who, view_message wanted, const on_reply<found_messages>& done,
            const on_error& failed) const;
  void query(const principal& who, query_messages wanted, const on_reply<found_messages>& done,
             const on_error& failed) const;
  void pull(open_pull wanted) const;
  void start_pull(pull_windows::iterator window, open_pull wanted) const;
  void end_pull(pull_windows::iterator window, std::size_t bytes) const;
  void pop(const principal& who, pop_messages wanted, on_reply<popped_messages> done,
           on_error failed) const;
  void pop(const principal& who, pop_lite wanted, on_reply<popped_lite> done,
           on_error failed) const;
  void deliver(const principal& who, const query_assignment& what, const popped_messages& popped,
               const on_reply<popped_messages>& done, const on_error& failed) const;
  void authorize_again(const principal& who, const query_assignment& what,
                       const on_reply<principal>& done, const on_error& failed) const;
  void ask_keeper(const principal& who, access_request message, const on_reply<access_answer>& done,
                  const on_error& failed) const;
  void connect(const std::string& controller, const on_reply<controller_link>& done,
               const on_error& failed) const;
  void reset_queues(const principal& who, const reset_group& wanted, const topic_stats& stats,
                    const on_reply<std::vector<queue_position>>& done,
                    const on_error& failed) const;

  caf::scheduled_actor* session_ = nullptr;
  broker_handle broker_;
  gateway_host_handle host_; ///< the same; null: it is in another process
  std::string cluster_;
  broker_name name_;
  ip_address client_address_;
  std::int32_t client_port_ = 0;
  controller_access controllers_;
  rules_source current_rules_;
  mutable pull_windows pulls_;
};

} // namespace cafmq::gateway
