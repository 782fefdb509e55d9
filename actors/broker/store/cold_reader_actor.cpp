#include "actors/broker/store/cold_reader_actor.hpp"

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <functional>
#include <map>
#include <new>
#include <string>
#include <utility>

#include "actors/broker/protocol/damage_restoring.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/protocol/selection_messages.hpp"
#include "actors/broker/store/integrity/scan_messages.hpp"
#include "actors/broker/store/log/log_reader.hpp"
#include "actors/broker/store/posted_task_actor.hpp"
#include "actors/broker/store/slow_requests.hpp"
#include "actors/support/fair_queue.hpp"
#include "actors/support/safe_actor.hpp"
#include "actors/support/thread_name.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/filter/property_filter.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// A reminder to the cold reader: the budget may have room again.
struct resume_reads {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::resume_reads)

namespace cafmq {

namespace {

template <class T>
caf::result<T> reply(caf::expected<T> answer) {
  if (!answer) return answer.error();
  return std::move(*answer);
}

using cold_reader_inbox =
  extended_handle<cold_reader_handle, void(resume_reads), void(posted_task)>;

using filter_ptr = std::shared_ptr<const property_filter>;

struct cold_reader_state {
  static inline const char* name = "cold_reader";
  caf::actor restorer;                       ///< null: nobody can restore damaged messages
  std::map<std::string, filter_ptr> filters; ///< by their expressions, so that each is read once
  std::shared_ptr<broker_counters> counters; ///< null: not counted
  slow_requests slow_pulls;
  read_budget responses;
  std::unique_ptr<task_mailbox> tasks;
  std::unique_ptr<tier_cache> tier;
  fair_queue<caf::actor_id, std::function<void()>> waiting; ///< until `may_read`, by sender
  bool is_resume_due = false;
  std::vector<caf::actor> idle_workers;
  std::size_t busy_workers = 0;

  bool lacks_worker() const { return busy_workers > 0 && idle_workers.empty(); }
  bool may_read() const { return !lacks_worker() && !responses.is_exhausted(); }
};

using cold_reader_pointer = cold_reader_inbox::stateful_pointer<cold_reader_state>;

template <class T>
void deliver_read(cold_reader_pointer self, caf::typed_response_promise<T>& promise,
                  caf::expected<T> found) {
  if (found)
    promise.deliver(self->state.responses.charged(std::move(*found)));
  else
    promise.deliver(std::move(found.error()));
}

enum class tier_need : std::uint8_t {
  required,
  if_nothing_is_local, ///< its client would give up before the usual limit
  optional,
};

/// Calls `done` at once, or when the tier has responded. Other requests are served meanwhile.
template <class T, class Attempt>
void read_across_tier(cold_reader_pointer self, Attempt attempt,
                      const object_store::callback<T>& done, tier_need need = tier_need::required) {
  const auto guarded = [=, is_first = true](tier_access& tier) mutable -> caf::expected<T> {
    // Many reads can wait for one block, and none of them is charged yet.
    if (!std::exchange(is_first, false) && self->state.responses.is_exhausted())
      return make_error(errc::system_busy,
                        "reads are at their memory limit (node.clientMemoryBytes); try again");
    try {
      return attempt(tier);
    } catch (const std::bad_alloc&) {
      return make_error(errc::system_busy, "the broker is out of memory; try again");
    }
  };
  const auto id = self->state.tier->run<T>(guarded, done);
  if (id == 0) return;
  using impatience = tier_cache::impatience;
  const auto give_up = [=](std::chrono::milliseconds limit, impatience why) {
    self->delayed_send(self, limit, posted_task{[=] { self->state.tier->give_up(id, why); }});
  };
  if (need == tier_need::optional)
    return give_up(std::chrono::milliseconds{200}, impatience::optional);
  if (need == tier_need::if_nothing_is_local)
    give_up(std::chrono::seconds{2}, impatience::if_no_progress);
  give_up(std::chrono::seconds{8}, impatience::failure);
}

template <class T, class Attempt>
void respond_across_tier(cold_reader_pointer self, caf::typed_response_promise<T> promise,
                         Attempt attempt) {
  read_across_tier<T>(
    self, std::move(attempt),
    [=](caf::expected<T> found) mutable { deliver_read(self, promise, std::move(found)); },
    tier_need::if_nothing_is_local);
}

/// A read changes nothing, so the actor can go on after a failed allocation.
template <class Promise, class Read>
void read_or_refuse(Promise& promise, Read& read) {
  try {
    read(promise);
  } catch (const std::bad_alloc&) {
    promise.deliver(make_error(errc::system_busy, "the broker is out of memory; try again"));
  }
}

void resume_soon(cold_reader_pointer self) {
  auto& state = self->state;
  if (!state.waiting.empty() && !std::exchange(state.is_resume_due, true))
    self->send(self, resume_reads{});
}

/// Calls `read(promise)` when the budget has room, and a worker is free.
template <class T, class Read>
caf::result<T> when_admitted(cold_reader_pointer self, Read read) {
  constexpr std::size_t waiting_max = 32'768;
  auto& waiting = self->state.waiting;
  const caf::actor_id sender = self->current_sender() ? self->current_sender()->id() : 0;
  if (waiting.size() >= waiting_max && waiting.contains(sender))
    return make_error(
      errc::system_busy,
      std::to_string(waiting_max)
        + " reads wait for memory (node.clientMemoryBytes), which is the limit; try again");
  caf::typed_response_promise<T> promise = self->make_response_promise<T>();
  if (waiting.empty() && self->state.may_read()) {
    read_or_refuse(promise, read);
    return promise;
  }
  waiting.push(sender,
               [promise, later = std::move(read)]() mutable { read_or_refuse(promise, later); });
  resume_soon(self);
  return promise;
}

/// One read at a time, so that replication and new senders are served in between. It polls, because
/// a charge ends in any thread, also while the actor system shuts down.
void resume_waiting(cold_reader_pointer self) {
  auto& state = self->state;
  if (state.responses.is_exhausted())
    return self->delayed_send(self, std::chrono::milliseconds{1}, resume_reads{});
  state.is_resume_due = false;
  if (state.lacks_worker()) return; // until one has finished
  state.waiting.pop()();
  resume_soon(self);
}

/// Null: the pull wants messages whatever their properties are.
caf::expected<filter_ptr> filter_of(cold_reader_pointer self, const local_pull& pull) {
  constexpr std::size_t known_max = 256;
  const auto& expression = pull.filter.properties;
  if (expression.empty()) return filter_ptr{};
  auto& filters = self->state.filters;
  if (const auto known = filters.find(expression); known != filters.end()) return known->second;
  auto parsed = property_filter::parse(expression);
  if (!parsed) return std::move(parsed.error());
  if (filters.size() == known_max) filters.clear();
  return filters[expression] = std::make_shared<const property_filter>(std::move(*parsed));
}

/// What lies before the first damaged message; `why` where that is the next one.
void deliver_sound(cold_reader_pointer self, const store_view& view, local_pull pull,
                   const filter_ptr& filter, queue_offset damaged, caf::error why,
                   caf::typed_response_promise<pulled_messages>& promise) {
  const auto before = damaged.value - pull.from.value;
  if (before <= 0) {
    promise.deliver(std::move(why));
    return;
  }
  pull.count_max = static_cast<std::int32_t>(std::min<std::int64_t>(pull.count_max, before));
  deliver_read(self, promise, view.read(pull, filter.get()));
}

void report_if_slow(cold_reader_pointer self, const local_pull& pull,
                    caf::actor_clock::time_point begun) {
  const auto now = self->clock().now();
  auto& slow = self->state.slow_pulls;
  if (!slow.is_slow(now - begun)) return;
  if (const auto left_out = slow.next_line(now))
    log::warn(
      "pull-slow", "a pull of ", pull.client, " in group ", pull.group, " from queue ", pull.queue,
      " of topic ", pull.topic, " has waited ",
      log::as{"diskMs", std::chrono::duration_cast<std::chrono::milliseconds>(now - begun).count()},
      " ms for the disk",
      *left_out == 0 ? "" : "; " + std::to_string(*left_out) + " more since the last report",
      log::about(pull.from));
}

/// Another member may have sound copies of what the disk has damaged here.
void finish_pull(cold_reader_pointer self, const std::shared_ptr<const store_view>& view,
                 const local_pull& pull, caf::typed_response_promise<pulled_messages> promise,
                 const filter_ptr& filter, caf::expected<pulled_messages> found) {
  const auto& restorer = self->state.restorer;
  if (const auto& counters = self->state.counters; found && counters)
    counters->count_pulled(pull, *found, counters->topics.find(pull.topic).get(),
                           self->clock().now());
  if (!found || found->damaged.empty() || !restorer)
    return deliver_read(self, promise, std::move(found));
  self->request(restorer, caf::infinite, restore_damage{})
    .then(
      [=](damage_restored) mutable { deliver_read(self, promise, view->read(pull, filter.get())); },
      [=, damaged = std::move(*found)](caf::error& why) mutable {
        if (code_of(why) == errc::service_not_available) {
          deliver_sound(self, *view, pull, filter, damaged.damaged.front(), std::move(why),
                        promise);
          return;
        }
        self->state.restorer = nullptr; // it has ended
        promise.deliver(std::move(damaged));
      });
}

/// Calls `done` with an error if the messages are in the tier, or the worker has failed.
void read_in_worker(cold_reader_pointer self, const std::shared_ptr<const store_view>& view,
                    const local_pull& pull, const filter_ptr& filter,
                    const object_store::callback<pulled_messages>& done) {
  auto& state = self->state;
  const auto worker = state.idle_workers.back();
  state.idle_workers.pop_back();
  ++state.busy_workers;
  const auto found = std::make_shared<caf::expected<pulled_messages>>(caf::sec::runtime_error);
  const auto finish = [=, begun = self->clock().now()] {
    --self->state.busy_workers;
    report_if_slow(self, pull, begun);
    done(std::move(*found));
    resume_soon(self);
  };
  self
    ->request(worker, caf::infinite, posted_task{[=] { *found = view->read(pull, filter.get()); }})
    .then(
      [=] {
        self->state.idle_workers.push_back(worker);
        finish();
      },
      [=](const caf::error&) { finish(); });
}

void take_pull(cold_reader_pointer self, const std::shared_ptr<const store_view>& view,
               const local_pull& pull, caf::typed_response_promise<pulled_messages> promise) {
  const auto parsed = filter_of(self, pull);
  if (!parsed) return deliver_read<pulled_messages>(self, promise, parsed.error());
  const auto finish = [=](caf::expected<pulled_messages> found) {
    finish_pull(self, view, pull, promise, *parsed, std::move(found));
  };
  const auto read = [=](tier_access& tier) {
    const auto begun = self->clock().now();
    auto found = view->read(pull, parsed->get(), &tier);
    report_if_slow(self, pull, begun);
    return found;
  };
  if (self->state.idle_workers.empty())
    return read_across_tier<pulled_messages>(self, read, finish);
  read_in_worker(self, view, pull, *parsed, [=](caf::expected<pulled_messages> found) {
    if (found) return finish(std::move(found));
    read_across_tier<pulled_messages>(self, read, finish);
  });
}

caf::result<found_offset> search_by_time(cold_reader_pointer self,
                                         const std::shared_ptr<const store_view>& view,
                                         const search_offset& request) {
  auto promise = self->make_response_promise<found_offset>();
  read_across_tier<queue_offset>(
    self, [=](tier_access& tier) { return view->search(request, tier); },
    [=](const caf::expected<queue_offset>& found) mutable {
      if (found)
        promise.deliver(found_offset{*found});
      else
        promise.deliver(found.error());
    });
  return promise;
}

constexpr std::chrono::seconds usage_wait_max{1};
constexpr int usage_slices_max = 32;

/// Each slice continues the count, and other reads go in between. The size is unknown if they do
/// not suffice.
void measure_usage(cold_reader_pointer self, const std::shared_ptr<const store_view>& view,
                   const topic_name& topic, caf::typed_response_promise<topic_stats> promise,
                   caf::actor_clock::time_point until, int slices) {
  const auto usage = view->usage(topic);
  if (usage.bytes >= 0 || slices == 1 || self->clock().now() >= until)
    return static_cast<void>(promise.deliver(topic_stats{{}, usage}));
  self->send(self,
             posted_task{[=] { measure_usage(self, view, topic, promise, until, slices - 1); }});
}

/// Monitoring must work without the bucket, so it then gets the times of the catalog.
caf::result<store_times> find_store_times(cold_reader_pointer self,
                                          const std::shared_ptr<const store_view>& view,
                                          const get_store_times& request) {
  const auto times = [=](tier_access* tier) {
    store_times result;
    for (const auto& message : request.messages)
      result.times.push_back(view->store_time(message.queue, message.offset, tier));
    return result;
  };
  auto promise = self->make_response_promise<store_times>();
  read_across_tier<store_times>(
    self, [=](tier_access& tier) { return times(&tier); },
    [=](const caf::expected<store_times>& found) mutable {
      promise.deliver(found ? *found : times(nullptr));
    },
    tier_need::optional);
  return promise;
}

scanned_selections scan_for_lag(const store_view& view, const scan_selections& request) {
  scanned_selections result;
  result.selected.reserve(request.scans.size());
  for (const auto& one : request.scans)
    result.selected.push_back(view.scan_selection(one));
  return result;
}

/// D33: a replica gets corrupt bytes only if no running replica has them intact.
caf::result<log_piece> read_after_repair(cold_reader_pointer self,
                                         const std::function<caf::expected<log_piece>()>& read) {
  if (!self->state.restorer) return reply(read());
  auto promise = self->make_response_promise<log_piece>();
  auto respond = [=]() mutable {
    if (auto piece = read())
      promise.deliver(std::move(*piece));
    else
      promise.deliver(std::move(piece.error()));
  };
  self->request(self->state.restorer, caf::infinite, restore_damage{})
    .then([=](damage_restored) mutable { respond(); }, [=](caf::error&) mutable { respond(); });
  return promise;
}

cold_reader_inbox::behavior_type
cold_reader_actor(cold_reader_pointer self, const std::shared_ptr<const store_view>& view,
                  std::shared_ptr<broker_counters> counters, std::chrono::milliseconds slow_request,
                  read_budget responses, cold_tier tier, std::vector<caf::actor> workers) {
  make_safe(self);
  self->state.idle_workers = std::move(workers);
  self->state.tasks = std::make_unique<task_mailbox>(self->address());
  self->state.tier = std::make_unique<tier_cache>(std::move(tier.objects), view->tier(),
                                                  tier.cache_bytes, self->state.tasks->poster());
  self->state.responses = std::move(responses);
  self->state.counters = std::move(counters);
  self->state.slow_pulls = slow_requests{slow_request};
  return {
    [=](const local_pull& pull) {
      return when_admitted<pulled_messages>(
        self, [=](auto& promise) { take_pull(self, view, pull, promise); });
    },
    [](const posted_task& task) { task.run(); },
    [=](resume_reads) { resume_waiting(self); },
    [=](const get_queue_bounds& question) {
      return view->bounds({question.topic, question.queue});
    },
    [=](const get_topic_stats& question) {
      auto promise = self->make_response_promise<topic_stats>();
      measure_usage(self, view, question.topic, promise, self->clock().now() + usage_wait_max,
                    usage_slices_max);
      return caf::result<topic_stats>{promise};
    },
    [=](const search_offset& question) { return search_by_time(self, view, question); },
    [=](const view_message& question) {
      return when_admitted<found_messages>(self, [=](auto& promise) {
        respond_across_tier(self, promise, [=](tier_access& access) {
          return view->view_message(question.position, &access);
        });
      });
    },
    [=](const query_messages& question) {
      return when_admitted<found_messages>(self, [=](auto& promise) {
        respond_across_tier(self, promise,
                            [=](tier_access& access) { return view->query(question, &access); });
      });
    },
    [=](const get_store_times& question) { return find_store_times(self, view, question); },
    [=](const scan_selections& request) { return scan_for_lag(*view, request); },
    [=](const follow_log& request) { return view->compare(request.log); },
    [](const scan_store& request) {
      request.step();
      return store_scanned{};
    },
    [=](const copy_log& request) {
      const auto read = [=] { return view->read_log(request.from, request.bytes_max); };
      auto piece = read();
      return piece && piece->is_damaged ? read_after_repair(self, read) : reply(std::move(piece));
    },
    [=](const get_records& request) {
      if (request.wants_retained) {
        const auto read = [=] { return view->read_retained(request.begin, request.end); };
        auto piece = read();
        const auto damage = view->damage();
        const bool lacks_some = std::ranges::any_of(damage, [&](const auto& place) {
          return place.first >= request.begin && place.first < request.end;
        });
        return lacks_some ? read_after_repair(self, read) : reply(std::move(piece));
      }
      const auto common = common_end(view->extent(), request.log);
      return reply(view->read_records(request.begin, std::min(request.end, common)));
    },
    [=](restore_log_end request) -> caf::result<damage_restored> {
      const auto& restorer = self->state.restorer;
      if (!restorer) return damage_restored{};
      self->delegate(restorer, std::move(request));
      return caf::delegated<damage_restored>{};
    },
    [=](offer_restoring) {
      self->state.restorer = caf::actor_cast<caf::actor>(self->current_sender());
    },
  };
}

using cold_worker_inbox = typed_handle<void(posted_task)>;

cold_worker_inbox::behavior_type cold_worker_actor(cold_worker_inbox::pointer self) {
  make_safe(self);
  name_this_thread("cold_worker");
  return {[](const posted_task& task) {
    try {
      task.run();
    } catch (const std::bad_alloc&) {
      return; // the cold reader tries again, or refuses the pull
    }
  }};
}

} // namespace

caf::actor spawn_cold_worker(caf::actor_system& system) {
  return caf::actor_cast<caf::actor>(system.spawn<caf::detached>(cold_worker_actor));
}

cold_reader_handle spawn_cold_reader(caf::actor_system& system, placement where,
                                     std::shared_ptr<const store_view> view,
                                     std::shared_ptr<broker_counters> counters,
                                     std::chrono::milliseconds slow_request, read_budget responses,
                                     cold_tier tier, std::vector<caf::actor> workers) {
  return where == placement::own_thread
           ? system.spawn<caf::detached>(cold_reader_actor, std::move(view), std::move(counters),
                                         slow_request, std::move(responses), std::move(tier),
                                         std::move(workers))
           : system.spawn(cold_reader_actor, std::move(view), std::move(counters), slow_request,
                          std::move(responses), std::move(tier), std::move(workers));
}

} // namespace cafmq
