#include "actors/broker/consumer_group/pop_memory_actor.hpp"

namespace cafmq::consumers {

namespace {

void count_read_ahead(consumer_group_state& state) {
  std::size_t bytes = 0;
  for (const auto& [queue, of] : state.pops.queues)
    bytes += of.content().unused_bytes();
  state.pops.read_ahead = state.parts.reads.read_ahead.charge(bytes);
}

} // namespace

void limit_read_ahead(consumer_group_state& state) {
  count_read_ahead(state);
  const bool is_tight = state.parts.reads.read_ahead.is_exhausted();
  for (auto& [queue, of] : state.pops.queues) {
    of.content().set_memory_tight(is_tight);
    if (is_tight) of.content().drop_redeliveries(state.pops.waiting.contains(queue.topic));
  }
  if (!state.pops.read_ahead || !is_tight) return;
  for (auto& [queue, of] : state.pops.queues)
    // A read that waits for news would keep the queue from reading earlier messages again.
    if (state.pops.waiting.contains(queue.topic) || of.reads == popped_state::reading::news)
      of.content().drop_blocked();
    else
      of.content().drop_unused();
  count_read_ahead(state);
}

} // namespace cafmq::consumers
