#include "actors/broker/deferred/due_batches.hpp"

#include <algorithm>
#include <utility>

#include "messages/append_bytes.hpp"

namespace cafmq {

void due_batches::add(due_message message, bool may_be_there, log_position waited_at) {
  bytes_ += message.draft.size();
  const auto last = std::find_if(batches_.rbegin(), batches_.rend(),
                                 [&](const due_batch& one) { return one.to == message.own; });
  const bool fits = last != batches_.rend() && !may_be_there && !last->may_be_there
                    && last->drafts.size() + message.draft.size() <= bytes_max_;
  if (!fits) {
    batches_.push_back(
      {message.own, 1, std::move(message.draft), may_be_there, waited_at, false, waited_at});
    return;
  }
  ++last->count;
  append_bytes(last->drafts, message.draft);
}

void due_batches::add_committed(due_message message, bool may_be_there, log_position half) {
  add(std::move(message), may_be_there, half);
  batches_.back().not_before = {};
}

void due_batches::add_moving(due_message timer) {
  add(std::move(timer), true);
  batches_.back().moves = true;
}

std::vector<due_batch> due_batches::take() {
  bytes_ = 0;
  return std::exchange(batches_, {});
}

} // namespace cafmq
