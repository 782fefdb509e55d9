#include "actors/broker/consumer_group/pop_selection_actor.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/rules/member_selection.hpp"
#include "actors/rules/renewals.hpp"
#include "config/planted_bug.hpp"

namespace cafmq::consumers {

namespace {

/// A consumer gets nothing while a single delivery waits for its cache to empty, but a listener
/// that hangs must not stop it.
constexpr std::chrono::seconds cache_drain_limit{30};

auto kind_of(const popped_state::waiting_pop& one) {
  const auto& wanted = one.wanted;
  const bool takes = wanted.purpose == pop_purpose::take;
  return std::tuple{wanted.queue, takes, takes ? 0 : wanted.attempt,
                    one.is_lite() || one.selection ? wanted.client : client_id{}};
}

/// Such messages are not for the pop that has waited longest.
bool has_reserved(popped_state& pops, const topic_name& topic) {
  return !pops.with_singles.empty()
         || std::ranges::any_of(queues_in(pops, topic), [](const auto& one) {
              return one.second->content().table().has_reserved();
            });
}

popped_queue::terms terms_for(const popped_state::waiting_pop& one) {
  auto terms = delivery_table::terms_of(one.wanted,
                                        one.wanted.order == pop_order::one_by_one || one.is_lite());
  if (one.selection) terms.takes = &one.selection->takes;
  return terms;
}

/// Whether a message that has to be delivered singly is ready for this pop.
bool has_single_for(popped_state& pops, const popped_state::waiting_pop& one) {
  const auto& wanted = one.wanted;
  if (!wanted.prefetches || wanted.purpose != pop_purpose::take) return false;
  auto terms = terms_for(one);
  terms.only_singles = true;
  return std::ranges::any_of(queues_in(pops, wanted.topic), [&](const auto& open) {
    const auto& content = open.second->content();
    return (wanted.queue.value < 0 || open.first->id == wanted.queue)
           && content.table().has_single(terms) && content.has_ready(terms);
  });
}

/// The same for any waiting pop of its consumer, whose topics share one cache.
bool awaits_single(popped_state& pops, const popped_state::waiting_pop& one) {
  if (!one.wanted.prefetches) return false;
  return std::ranges::any_of(pops.with_singles, [&](const topic_name& topic) {
    // The pops of its own topic are being removed one by one.
    if (topic == one.wanted.topic) return has_single_for(pops, one);
    const auto waiting = pops.waiting.find(topic);
    return waiting != pops.waiting.end()
           && std::ranges::any_of(waiting->second, [&](const auto& other) {
                return other.wanted.client == one.wanted.client && has_single_for(pops, other);
              });
  });
}

/// As in `delivery_table`, for all queues.
std::optional<popped_queue::time_point> last_cached(const popped_state& pops, std::uint32_t cache) {
  std::optional<popped_queue::time_point> result;
  for (const auto& [queue, of] : pops.queues)
    result = std::max(result, of.content().table().last_cached(cache));
  return result;
}

/// Without a proxy that renews them, a consumer can get single messages of several brokers at once,
/// and a crash counts for each. So after such a crash, each broker waits for another time.
popped_queue::time_point single_due_at(const popped_state::waiting_pop& one,
                                       const open_queues& queues, const broker_name& broker) {
  const auto has_crashed_alone = [](const auto& open) {
    const auto& table = open.second->content().table();
    return std::ranges::any_of(table.visible(), [&](queue_offset offset) {
      const auto attempts = table.saved(offset, {}, 0).attempts;
      return attempts.unreported > 0 && !attempts.needs_report;
    });
  };
  if (one.wanted.invisible == renewed_invisible || std::ranges::none_of(queues, has_crashed_alone))
    return {};
  const std::chrono::milliseconds pause =
    std::chrono::seconds{(key_number(std::to_string(one.number) + broker.value + " ") >> 16) % 8};
  return one.until - one.wanted.suspend + std::min(pause, one.wanted.suspend / 2);
}

popped_messages only_count(std::ptrdiff_t count) {
  popped_messages result;
  result.count = static_cast<std::int32_t>(count);
  return result;
}

/// In turn, or the highest priority first.
open_queues in_order(popped_state& pops, const local_pop& wanted) {
  auto queues = queues_in(pops, wanted.topic);
  if (wanted.queue.value >= 0)
    std::erase_if(queues, [&](const auto& one) { return one.first->id != wanted.queue; });
  else if (wanted.is_by_priority && wanted.is_first_queue_highest == planted(bug::ignore_priority))
    std::ranges::reverse(queues);
  else if (!wanted.is_by_priority && !queues.empty())
    std::rotate(queues.begin(),
                queues.begin() + static_cast<std::ptrdiff_t>(pops.turn++ % queues.size()),
                queues.end());
  return queues;
}

/// Lower priorities wait while this queue may have messages that are not read yet, or that were
/// dropped from its buffer and are read again.
bool may_have_more(const consumer_group_state& state, const local_queue& queue,
                   const popped_state::one_queue& of, std::uint64_t pop_number) {
  if (is_being_read(of) || of.content().next_again()) return true;
  const auto unread = of.content().next_new();
  const bool is_unwatched =
    of.empty_for < pop_number || of.rests_until != popped_queue::time_point{};
  return unread && is_unwatched && unread->from < state.parts.bounds(queue).max;
}

enum class pop_attempt : std::uint8_t { answered, nothing_there, has_to_wait };

pop_attempt give_from(pointer self, popped_state::waiting_pop& one, const open_queues& queues,
                      const popped_queue::terms& terms) {
  const auto& wanted = one.wanted;
  for (const auto& [queue, of] : queues) {
    if (wanted.order == pop_order::in_runs && of->whole() != nullptr
        && !of->whole()->has_run(wanted.count_max, of->empty_for >= one.number))
      continue;
    auto messages = of->content().give(terms, self->clock().now());
    if (messages.count > 0) {
      messages.queue = *queue;
      note_pop(self, *of, messages);
      const auto repeated = messages.count - std::ranges::count(messages.deliveries, 1);
      if (repeated > 0) self->state.pops.redelivered.add(repeated, self->clock().now());
      one.respond(self->state.parts.reads.responses.charged(std::move(messages)));
      return pop_attempt::answered;
    }
    if (wanted.is_by_priority && may_have_more(self->state, *queue, *of, one.number))
      return pop_attempt::has_to_wait;
  }
  return pop_attempt::nothing_there;
}

/// False: there is nothing for it now.
bool answer_one(pointer self, popped_state::waiting_pop& one) {
  const auto& wanted = one.wanted;
  auto terms = terms_for(one);
  const auto queues = in_order(self->state.pops, wanted);
  if (wanted.purpose == pop_purpose::look) {
    const auto is_ready = [&](const auto& open) { return open.second->content().has_ready(terms); };
    if (std::ranges::none_of(queues, is_ready)) return false;
    one.respond(only_count(1));
    return true;
  }
  if (awaits_single(self->state.pops, one)) {
    const auto cached = last_cached(self->state.pops, terms.cache);
    if (cached && self->clock().now() - *cached < cache_drain_limit) return false;
    if (self->clock().now() < single_due_at(one, queues, self->state.broker)) return false;
    terms.is_idle = !cached;
    auto single = terms;
    single.only_singles = true;
    if (give_from(self, one, queues, single) == pop_attempt::answered) return true;
  }
  if (wanted.is_by_priority && wanted.takes_retries_last && wanted.order == pop_order::none) {
    terms.takes_retries = false;
    const auto first = give_from(self, one, queues, terms);
    if (first != pop_attempt::nothing_there) return first == pop_attempt::answered;
    terms.takes_retries = true;
  }
  return give_from(self, one, queues, terms) == pop_attempt::answered;
}

} // namespace

open_queues queues_in(popped_state& pops, const topic_name& topic) {
  open_queues found;
  for (auto i = pops.queues.lower_bound({topic, {0}});
       i != pops.queues.end() && i->first.topic == topic; ++i)
    found.emplace_back(&i->first, &i->second);
  if (topic != pops.lite.topic || topic == pops.lite.retries) return found;
  for (const auto& one : queues_in(pops, pops.lite.retries))
    if (one.second->lite() != nullptr) found.push_back(one);
  return found;
}

void set_filter(popped_state& pops, const topic_name& topic, const message_filter& filter,
                const std::shared_ptr<const record_selector>& selects) {
  pops.filters[topic] = filter;
  pops.selectors.erase(topic);
  if (selects) pops.selectors.emplace(topic, selects);
  for (const auto& [queue, of] : queues_in(pops, topic)) {
    of->content().drop_unused();
    of->content().drop_redeliveries(false);
  }
}

bool is_being_read(const popped_state::one_queue& of) {
  return of.is_reading_again || of.reads == popped_state::reading::what_is_there;
}

bool are_alike(popped_state& pops, const popped_state::waiting_pop& one,
               const popped_state::waiting_pop& other) {
  return kind_of(one) == kind_of(other) && !has_reserved(pops, one.wanted.topic);
}

std::optional<popped_messages> answer_without_reading(const consumer_group_state& state,
                                                      const local_pop& wanted) {
  if (wanted.purpose == pop_purpose::take) return std::nullopt;
  if (wanted.purpose == pop_purpose::count_others) {
    const auto waiting = state.pops.waiting.find(wanted.topic);
    if (waiting == state.pops.waiting.end()) return only_count(0);
    return only_count(std::ranges::count_if(waiting->second, [&](const auto& one) {
      return one.wanted.purpose == pop_purpose::take && one.wanted.queue == wanted.queue;
    }));
  }
  for (local_queue queue{wanted.topic, {0}}; queue.id.value < wanted.queues; ++queue.id.value) {
    if (wanted.queue.value >= 0 && queue.id != wanted.queue) continue;
    if (state.pops.queues.contains(queue)
        || state.machine.offsets().find(queue).offset != no_offset)
      continue;
    if (const auto bounds = state.parts.bounds(queue); bounds.max > bounds.min)
      return only_count(1);
  }
  return std::nullopt;
}

void answer_waiting(pointer self, std::deque<popped_state::waiting_pop>& waiting) {
  auto& pops = self->state.pops;
  const auto topic = waiting.back().wanted.topic;
  const auto prefetching =
    std::ranges::find_if(waiting, [](const auto& one) { return one.wanted.prefetches; });
  const auto has_single = [&](const auto& open) {
    return open.second->content().table().has_single(terms_for(*prefetching));
  };
  std::erase_if(pops.with_singles,
                [&](const auto& one) { return one == topic || !pops.waiting.contains(one); });
  if (prefetching != waiting.end() && std::ranges::any_of(queues_in(pops, topic), has_single))
    pops.with_singles.insert(topic);
  while (!waiting.empty() && answer_one(self, waiting.front()))
    waiting.pop_front();
  if (waiting.empty()) return;
  const bool asks_all = has_reserved(self->state.pops, waiting.front().wanted.topic);
  std::set exhausted{kind_of(waiting.front())};
  std::erase_if(waiting, [&](auto& one) {
    const auto kind = kind_of(one);
    if (!asks_all && exhausted.contains(kind)) return false;
    if (answer_one(self, one)) return true;
    exhausted.insert(kind);
    return false;
  });
}

} // namespace cafmq::consumers
