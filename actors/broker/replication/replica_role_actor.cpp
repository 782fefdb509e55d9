#include "actors/broker/replication/replica_role_actor.hpp"

#include <utility>

#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq {

replica_role::replica_role(caf::scheduled_actor* self, const replica_settings& config,
                           duty_keeper_parts parts, const follower_options& follower)
    : self_(self), parts_(std::move(parts)), is_learner_(follower.is_learner),
      follower_(
        spawn_log_follower(self->system(), config,
                           {parts_.commit_log, parts_.host, follower.connector, parts_.address,
                            parts_.identity.copy_id(), parts_.identity.lacks_messages, parts_.home,
                            follower.is_replaced, follower.is_learner, parts_.generation})) {}

replica_role::~replica_role() { caf::anon_send_exit(follower_, caf::exit_reason::user_shutdown); }

template <class Handle, class Message>
void replica_role::tell(const Handle& to, Message message) {
  to->eq_impl(caf::make_message_id(), self_->ctrl(), self_->context(), std::move(message));
}

void replica_role::change(const change_duty& wanted, std::function<void()> then) {
  current_ = wanted.duty;
  make_request(self_, parts_.host, caf::infinite, wanted)
    .then(
      [then = std::move(then)](const duty_changed&) {
        if (then) then();
      },
      [role = wanted.duty](const caf::error& why) {
        log::error("duty-change-failed", "the broker cannot become ", name_of(role), ": ",
                   sentence(why));
      });
}

void replica_role::prepare_to_lead() {
  current_ = broker_duty::joining;
  stop_following();
}

void replica_role::lead_log_in(const lead_log& order, std::function<void(const log_extent&)> then,
                               continuation fail) {
  make_request(self_, parts_.commit_log, caf::infinite, order)
    .then(
      [this, then = std::move(then)](const log_extent& log) {
        tell(parts_.metadata_store, log_completed{});
        then(log);
      },
      [fail = std::move(fail)](const caf::error& why) {
        log::error("cannot-lead", "this broker cannot become the master: ", sentence(why));
        fail(why);
      });
}

/// What is stored now would be truncated after consumers have read it.
void replica_role::stop_leading(std::int64_t epoch) {
  parts_.lease->revoke();
  tell(parts_.source, require_copies{epoch, copy_rule::none, {}, false});
}

void replica_role::follow(const follow_member& order) { tell(follower_, order); }

void replica_role::stop_following() { tell(follower_, cafmq::stop_following{}); }

void replica_role::query_follower(std::function<void(const follow_news&)> then, continuation fail) {
  make_request(self_, follower_, caf::infinite, get_follow_state{})
    .then([then = std::move(then)](const follow_news& state) { then(state); },
          [fail = std::move(fail)](const caf::error& why) { fail(why); });
}

void replica_role::take_follower_event(const follow_news& event) {
  if (event.state == follow_state::following) tell(parts_.metadata_store, log_completed{});
  if (event.state == follow_state::refused)
    log::warn("slave-cannot-follow", "this ", is_learner_ ? "learner" : "slave",
              " is not replicating from the master at ", log::as{"address", event.address}, ": ",
              event.problem);
}

} // namespace cafmq
