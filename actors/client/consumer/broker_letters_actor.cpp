#include <type_traits>

#include "actors/client/consumer/consumer_state_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/send_receipt.hpp"

// A consumer's letters to its brokers, and to the keeper of its offsets.

namespace cafmq::consuming {

void consumer_state::carry_out(ask_about_queue& question) {
  const auto server = server_of(question);
  if (!server) { // a slave has gone; without a link to the group nothing is asked
    if (question.slave != 0)
      machine->question_failed(question.queue, question.ticket, make_error(errc::broker_not_exist),
                               now());
    return;
  }
  std::visit(
    [&](auto& request) {
      using answer_type = answer_of<std::decay_t<decltype(request)>>;
      make_request(self, server, caf::infinite, std::move(request))
        .then(
          [this, queue = question.queue, ticket = question.ticket](const answer_type& answer) {
            if constexpr (std::is_same_v<answer_type, pulled_messages>)
              if (outages->is_returning())
                outages->add_waiting(queue, answer.max - answer.next + answer.count);
            machine->answered(queue, ticket, answer, now());
            pump();
          },
          [this, queue = question.queue, ticket = question.ticket](const caf::error& why) {
            is_turned_away(queue.broker, why);
            machine->question_failed(queue, ticket, why, now());
            pump();
          });
    },
    question.request);
}

void consumer_state::carry_out(return_failed& failed) {
  const auto link = links.find(failed.queue.broker);
  if (link == links.end()) return machine->returned(failed.queue, failed.offsets, false, now());
  make_request(self, link->second, parts.request_limit, std::move(failed.request))
    .then(
      [this, queue = failed.queue, offsets = failed.offsets](const send_receipt&) {
        machine->returned(queue, offsets, true, now());
        pump();
      },
      [this, queue = failed.queue, offsets = failed.offsets](const caf::error& why) {
        if (!is_turned_away(queue.broker, why))
          log::warn("retry-refused", "broker ", queue.broker,
                    " did not accept failed messages for retry, so they wait in the client: ",
                    sentence(why), log::about(log::as{"group", parts.config.consumer_group}));
        machine->returned(queue, offsets, false, now());
        pump();
      });
}

void consumer_state::carry_out(tell_group& letter) {
  auto link = links.find(letter.broker);
  if (link == links.end()) return;
  std::visit([&](auto& request) { tell(letter.broker, link->second, request); }, letter.request);
}

void consumer_state::tell(const broker_name& broker, const broker_handle& handle,
                          const join_consumer_group& request) {
  make_request(self, handle, caf::infinite, request)
    .then(
      [this, broker](const group_joined& answer) {
        machine->joined(broker, answer, now());
        pump();
      },
      [this, broker](const caf::error& why) {
        is_turned_away(broker, why);
        machine->join_failed(broker, why, now());
        pump();
      });
}

void consumer_state::tell(const broker_name& broker, const broker_handle& handle,
                          const lock_queues& request) {
  make_request(self, handle, caf::infinite, request)
    .then(
      [this, broker, request, asked = now()](const locked_queues& held) {
        machine->locked(broker, asked, request, held, now());
        pump();
      },
      [this, broker](const caf::error& why) {
        machine->lock_failed(broker, now());
        if (is_turned_away(broker, why))
          machine->turned_away(broker, now());
        else
          log::warn("lock-failed", sentence(why),
                    log::about(broker, log::as{"group", parts.config.consumer_group}));
        pump();
      });
}

void consumer_state::tell(const broker_name& broker, const broker_handle& handle,
                          const commit_offsets& request) {
  auto commit = program.awaited();
  if (commit) ++commit->open;
  make_request(self, handle, parts.request_limit, request)
    .then(
      [this, broker, request, commit](const offsets_committed&) {
        machine->committed(broker, request);
        machine->confirm_starts(broker, request);
        if (commit) commit->settle();
        pump();
      },
      [this, broker, commit](const caf::error& why) {
        machine->commit_failed(broker);
        if (is_turned_away(broker, why))
          machine->turned_away(broker, now());
        else
          log::warn("commit-failed", sentence(why),
                    log::about(broker, log::as{"group", parts.config.consumer_group}));
        if (commit) commit->settle(why);
        pump();
      });
}

void consumer_state::tell(const broker_name& broker, const broker_handle& handle,
                          const leave_consumer_group& request) {
  auto farewell = [this, broker] {
    machine->left(broker, now());
    pump();
  };
  make_request(self, handle, caf::infinite, request)
    .then([farewell](const group_left&) { farewell(); },
          [farewell](const caf::error&) { farewell(); });
}

void consumer_state::tell(const broker_name&, const broker_handle& handle,
                          const release_queues& notice) {
  self->send(handle, notice);
}
void consumer_state::tell(const broker_name&, const broker_handle& handle,
                          const unlock_queues& notice) {
  self->send(handle, notice);
}

void consumer_state::carry_out(keep_offsets& list) {
  if (!parts.local_offsets) return;
  auto commit = program.awaited();
  if (commit) ++commit->open;
  ++saves_in_flight;
  const auto finish = [this, commit](const caf::error& why) {
    if (commit) commit->settle(why);
    --saves_in_flight;
    quit_when_saved();
  };
  make_request(
    self, parts.local_offsets, caf::infinite,
    save_local_offsets{{parts.config.consumer_group}, parts.id, std::move(list.positions)})
    .then([finish](const local_offsets_saved&) { finish({}); },
          [finish](const caf::error& why) {
            log::warn("local-offsets-not-saved", sentence(why));
            finish(why);
          });
}

} // namespace cafmq::consuming
