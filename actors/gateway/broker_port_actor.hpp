#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "actors/gateway/session_facts.hpp"
#include "actors/security/authorization.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/handles.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::gateway {

template <class Reply>
using on_reply = std::function<void(const Reply&)>;
using on_error = std::function<void(const caf::error&)>;

/// Requests that `inspect_broker` covers: they read metadata only.
template <class Request>
inline constexpr bool is_inspection =
  std::is_same_v<
    Request,
    describe_group> || std::is_same_v<Request, get_topic_stats> || std::is_same_v<Request, search_offset>;

/// The only way from a protocol adapter to its broker. Every call names its principal and is
/// authorized. It lives in the state of a session actor, in which the callbacks run; a refusal
/// calls `failed` before the call returns.
class broker_port {
public:
  broker_port() = default;
  broker_port(caf::scheduled_actor* session, broker_handle broker, const session_facts& facts)
      : session_(session), broker_(std::move(broker)),
        cluster_(facts.cluster), name_{facts.broker} {}

  /// For what a session serves from memory, or must refuse as a whole before it begins.
  template <class Operation>
  [[nodiscard]] caf::error authorize(const principal& who, const Operation& operation) const {
    return gateway::authorize(who, cluster_, operation);
  }

  template <class Request, class OnReply, class OnError>
  void request(const principal& who, Request message, OnReply done, OnError failed) const {
    if (auto refused = authorize(who, message)) return failed(refused);
    if constexpr (std::is_same_v<Request, end_transactions>) restrict_to_own_topics(who, message);
    if constexpr (std::is_same_v<Request, view_message>)
      view(who, message, std::move(done), std::move(failed));
    else
      forward(std::move(message)).then(std::move(done), std::move(failed));
  }

  /// For a message without a response.
  template <class Notice>
  caf::error notify(const principal& who, Notice message) const {
    if (auto refused = authorize(who, message)) return refused;
    broker_->eq_impl(caf::make_message_id(), session_->ctrl(), session_->context(),
                     std::move(message));
    return {};
  }

  /// A part of a view of the whole broker, which needs no permission on each topic and group.
  template <class Request, class OnReply, class OnError>
  void inspect(const principal& who, Request message, OnReply done, OnError failed) const {
    static_assert(is_inspection<Request>);
    if (auto refused = authorize(who, inspect_broker{})) return failed(refused);
    forward(std::move(message)).then(std::move(done), std::move(failed));
  }

  // Operations that take several requests, or other permissions than their requests.

  /// Creates a group that does not exist, as Apache's broker does.
  void read_settings(const principal& who, const group_name& group, on_reply<group_updated> done,
                     on_error failed) const;

  /// Clients look for the retry topic of their group before it has a message. An existing one is
  /// not an error.
  void ensure_retry_topic(const principal& who, const group_name& group,
                          const on_error& done) const;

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
  template <class Request>
  pending_response<reply_to<broker_handle, Request>> forward(Request message) const {
    return make_request(session_, broker_, caf::infinite, std::move(message));
  }

  void restrict_to_own_topics(const principal& who, end_transactions& message) const;
  void view(const principal& who, view_message query, const on_reply<found_messages>& done,
            const on_error& failed) const;
  void reset_queues(const reset_group& wanted, const topic_stats& stats,
                    const on_reply<std::vector<queue_position>>& done,
                    const on_error& failed) const;

  caf::scheduled_actor* session_ = nullptr;
  broker_handle broker_;
  std::string cluster_;
  broker_name name_;
};

} // namespace cafmq::gateway
