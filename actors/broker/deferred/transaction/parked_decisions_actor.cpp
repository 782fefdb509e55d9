#include <caf/actor_cast.hpp>
#include <memory>
#include <utility>

#include "actors/broker/deferred/delivery_actor.hpp"
#include "actors/broker/deferred/transaction/transaction_state_actor.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/errors.hpp"

namespace cafmq::transactions {

caf::result<transactions_ended> record_decision(pointer self, const local_decisions& request) {
  if (request.decisions.size() != 1 || request.decisions[0].state == transaction_state::unknown)
    return make_error(errc::invalid_parameter, "a parked transaction needs one decision");
  const auto decision = request.decisions[0];
  const bool is_commit = decision.state == transaction_state::commit;
  const auto batches = std::make_shared<std::vector<due_batch>>();
  const auto message = std::make_shared<due_batches>(0);
  auto promise = self->make_response_promise<transactions_ended>();
  const auto use = [=, is_permitted = request.is_permitted](const record_view& parked) {
    const auto topic = own_topic_of(parked.properties);
    if (topic.empty() || facts_of(parked).unique_key != decision.unique_key
        || (is_permitted && !is_permitted({topic})))
      return;
    // Like any commit, this does not depend on what the topic or the broker accepts by now.
    if (is_commit && self->state.parts.deletions().covers(topic, parked.position)) return;
    if (auto own = is_commit ? bring_back(parked) : std::nullopt)
      message->add(std::move(*own), true, parked.position);
    batches->push_back({{{std::string{parked_topic}}, {0}}, 1, decision_draft(parked, is_commit)});
  };
  const auto store = [=](bool) mutable {
    auto end = is_commit ? transaction_end::committed : transaction_end::rolled_back;
    if (batches->empty()) end = transaction_end::gone;
    const auto broker = self->state.parts.broker;
    const auto respond = [promise, end]() mutable { promise.deliver(transactions_ended{{end}}); };
    delivering::deliver(self, broker, message_type::transaction, message->take(), [=] {
      delivering::deliver(self, broker, message_type::transaction, std::move(*batches), respond);
    });
  };
  read(self, {parked_topic, {decision.half}, use, store});
  return promise;
}

} // namespace cafmq::transactions
