#pragma once

#include <functional>
#include <string>

#include "actors/broker/replication/duty_keeper_actor.hpp"
#include "actors/broker/replication/log_follower_actor.hpp"
#include "messages/copying.hpp"

namespace cafmq {

/// The state machine of a replica's role. It carries out each transition with the broker, the
/// commit log, the log source and the follower. The role coordinators only decide when: by broker
/// id, as the controllers direct, or by the role of the site. It lives in their actor, which gets
/// the `follow_news`.
class replica_role {
public:
  using continuation = std::function<void(const caf::error&)>;

  /// `follower`: its parts that `parts` does not have.
  struct follower_options {
    connector_handle connector;
    bool is_replaced = false;
    bool is_learner = false;
  };
  replica_role(caf::scheduled_actor* self, const replica_settings& config, duty_keeper_parts parts,
               const follower_options& follower);
  ~replica_role();
  replica_role(const replica_role&) = delete;
  replica_role& operator=(const replica_role&) = delete;

  broker_duty current() const { return current_; }

  /// `then` when the broker does it. A failure is logged.
  void change(const change_duty& wanted, std::function<void()> then = nullptr);
  /// It is about to lead, and until then stores nothing of another replica.
  void prepare_to_lead();
  /// Begins a log epoch. The caller then tells the log source whom to wait for, and changes to
  /// `leading`.
  void lead_log_in(const lead_log& order, std::function<void(const log_extent&)> then,
                   continuation fail);
  /// Nobody may follow this replica, and it stores no send, before it leads again.
  void stop_leading(std::int64_t epoch);

  void follow(const follow_member& order);
  void stop_following();
  /// `then` after the follower has handled all earlier orders.
  void query_follower(std::function<void(const follow_news&)> then, continuation fail);
  /// What every replica does with the follower's events.
  void take_follower_event(const follow_news& event);

private:
  template <class Handle, class Message>
  void tell(const Handle& to, Message message);

  caf::scheduled_actor* self_;
  duty_keeper_parts parts_;
  bool is_learner_;
  log_follower_handle follower_;
  broker_duty current_ = broker_duty::joining;
};

} // namespace cafmq
