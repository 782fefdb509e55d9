#include "actors/broker/layouts/layout_coordinator_actor.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/broker/layouts/layout_state_actor.hpp"
#include "actors/broker/shared/step_limit.hpp"
#include "actors/rules/advised_command.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/rules/key_placement.hpp"
#include "actors/rules/retired_brokers.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/record.hpp"
#include "messages/deduplication.hpp"
#include "messages/errors.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"
#include "messages/send_receipt.hpp"
#include "messages/storing.hpp"

namespace cafmq::layouts {

namespace {

/// The rest between rounds that achieve nothing doubles up to the longest.
constexpr std::chrono::milliseconds shortest_layout_rest{5};
constexpr std::int32_t layout_rest_doublings = 7;
/// One topic is compared this often without a cause, which finds a broker that was removed.
constexpr std::uint32_t ticks_per_comparison = 5;

void call_later(pointer self, std::chrono::milliseconds delay, std::function<void()> then) {
  self->reminders.emplace(++self->last_reminder, std::move(then));
  self->ports.remind(delay, {self->last_reminder});
}

bool leads_topic(pointer self, const ordered_pointer& topic) {
  return self->broker.duty() == broker_duty::leading && find_ordered(self, topic->name) == topic;
}

/// Pre: `leads_topic`.
layout_share own_share(pointer self, const ordered_topic& topic) {
  assert(self->broker.duty() == broker_duty::leading && self->broker.open_topic(topic.name));
  const auto& config = *self->broker.open_topic(topic.name);
  // The keys of a static topic must not move to other queues.
  const bool is_static = config.attributes.contains(static_mapping_attribute) && config.perm != 0;
  if (is_static || self->ports.is_writable(config)) return {.queues = config.write_queues};
  const auto stored = topic.record.layout.find({self->broker.config().broker_name});
  return {.is_retired = self->ports.is_drained(topic.name)
                        || (stored != topic.record.layout.end() && stored->second.is_retired)};
}

bool needs_round(pointer self, const ordered_pointer& topic) {
  if (!leads_topic(self, topic) || topic->is_suspended) return false;
  const auto& retired = self->broker.config().retired_brokers;
  const auto is_to_be_removed = [&](const auto& one) {
    return !one.second.is_retired && is_retired_by(retired, one.first);
  };
  if (topic->retired_brokers != retired
      && std::ranges::any_of(topic->record.layout, is_to_be_removed))
    return true;
  const auto own = own_share(self, *topic);
  const auto stored = topic->record.layout.find({self->broker.config().broker_name});
  return !topic->record.is_agreed || topic->record.has_former_hash
         || stored == topic->record.layout.end() || stored->second.queues != own.queues
         || stored->second.is_retired != own.is_retired;
}

void end_layout_round(pointer self, const ordered_pointer& topic, std::string problem = {}) {
  if (!problem.empty()) self->peers.use_next_name_server(); // another may know more
  if (!problem.empty()) self->with_problem.insert(topic->name);
  topic->problem = std::move(problem);
  const auto rest = shortest_layout_rest * (1 << topic->idle_rounds);
  topic->idle_rounds = std::min(topic->idle_rounds + 1, layout_rest_doublings);
  call_later(self, rest, [=] {
    topic->has_round = false;
    if (topic->wants_round || needs_round(self, topic))
      want_round(self, topic);
    else if (topic->problem.empty())
      topic->idle_rounds = 0;
  });
}

void store_layout(pointer self, const ordered_pointer& topic, const layout_record& record) {
  self->ports.save(topic->name, encode_layout_record(record), [=](const caf::error& why) {
    topic->is_adopting = false;
    if (!why) topic->idle_rounds = 0;
    end_layout_round(self, topic, why ? "cannot store its queue layout: " + sentence(why) : "");
  });
}

/// A forced move can lose the referral for a key that another broker has kept. Returns whether the
/// record must be stored for that.
bool note_site_move(pointer self, const ordered_topic& topic, layout_record& record) {
  const auto generation = self->ports.site_generation();
  const std::chrono::milliseconds window =
    deduplication_window_of(*self->broker.open_topic(topic.name));
  if (std::exchange(record.site_generation, generation) == generation || window.count() == 0
      || topic.record.layout.size() < 2)
    return false;
  record.keys_until = std::max(record.keys_until, self->broker.wall_time() + window.count());
  return true;
}

/// The barrier must lie behind the sends that are still on their way to the log.
void begin_adoption(pointer self, const ordered_pointer& topic, const queue_layout& layout) {
  const auto store = [=](const caf::error& why) {
    if (why || !leads_topic(self, topic)) {
      topic->is_adopting = false;
      return end_layout_round(self, topic, "cannot store its queue layout: " + sentence(why));
    }
    const auto& config = *self->broker.open_topic(topic->name);
    std::vector<std::int64_t> ends;
    for (queue_id id; id.value < std::max(config.read_queues, config.write_queues); ++id.value)
      ends.push_back(self->broker.stored_end({topic->name, id}).value);
    auto record = topic->record;
    adopt_layout(record, layout, std::move(ends));
    record.keys_until =
      std::max(record.keys_until, self->ports.counters->keys->until(topic->name.value));
    note_site_move(self, *topic, record);
    store_layout(self, topic, record);
  };
  topic->is_adopting = true;
  self->broker.request(self->ports.commit_log, sync_log{})
    .then([=](const log_synced&) { store({}); }, store);
}

void prune_and_end_round(pointer self, const ordered_pointer& topic, const std::string& problem) {
  if (!topic->record.is_agreed || barrier_load_of(topic->record) == barrier_load::low)
    return end_layout_round(self, topic, problem);
  check_first_barrier_needless(self, topic, [=, record = topic->record](bool is_needless) mutable {
    if (!is_needless || !leads_topic(self, topic) || topic->record != record)
      return end_layout_round(self, topic, problem);
    record.barriers.erase(record.barriers.begin());
    topic->wants_round = true;
    store_layout(self, topic, record);
  });
}

/// Its messages would reach groups that have consumed newer ones of their message groups.
void close_removed(pointer self, const ordered_pointer& topic) {
  auto config = *self->broker.open_topic(topic->name);
  config.perm = 0;
  const auto& name = topic->name.value;
  log::warn("topic-closed", "topic ", name, " is closed on this broker, which retiredBrokers has ",
            "removed from it; delete it here, or to consume its messages after newer ones, run ",
            advised_command("topic update", {name},
                            "--broker " + advised_word(topic->record.broker) + " --perm rw"));
  topic->wants_round = true;
  self->broker.request(self->broker.handle(), update_topic{std::move(config)})
    .then([=](const topic_changed&) { end_layout_round(self, topic); },
          [=](const caf::error& why) {
            end_layout_round(self, topic, "cannot be closed: " + sentence(why));
          });
}

void take_layouts(pointer self, const ordered_pointer& topic, const layout_reports& reports) {
  using step = layout_decision::step;
  if (!leads_topic(self, topic)) return end_layout_round(self, topic);
  topic->site_generation = self->ports.site_generation();
  auto own = own_share(self, *topic);
  if (was_removed(topic->record, reports)) {
    if (self->broker.open_topic(topic->name)->perm != 0) return close_removed(self, topic);
    own.is_retired = true;
  }
  auto decision = decide_layout(topic->record, own, reports, self->broker.config().retired_brokers);
  if (const bool suspends = decision.next == step::suspend;
      decision.next != step::wait && std::exchange(topic->is_suspended, suspends) != suspends)
    self->ports.revoke_reads(topic->name);
  if (decision.next == step::adopt) return begin_adoption(self, topic, decision.layout);
  auto record = topic->record;
  const bool has_moved = note_site_move(self, *topic, record);
  if (decision.next != step::agree)
    return has_moved && decision.problem.empty()
             ? store_layout(self, topic, record)
             : prune_and_end_round(self, topic, decision.problem);
  agree_on_layout(record, std::move(decision.holders));
  for (const auto& [broker, report] : reports)
    if (report) record.keys_until = std::max(record.keys_until, report->keys_until);
  store_layout(self, topic, record);
}

void begin_layout_round(pointer self, const ordered_pointer& topic) {
  topic->wants_round = false;
  topic->retired_brokers = self->broker.config().retired_brokers;
  self->peers.look_up(topic->name, [=](caf::expected<std::set<broker_name>> peers) {
    if (!peers) return end_layout_round(self, topic, "has no route: " + sentence(peers.error()));
    for (const auto& [broker, share] : topic->record.layout)
      if (!share.is_retired) peers->insert(broker);
    const auto ask = [=, known = *peers](caf::expected<std::set<broker_name>> all) {
      if (!all) return end_layout_round(self, topic, "has no route: " + sentence(all.error()));
      all->insert(known.begin(), known.end());
      self->peers.ask_for_layouts(
        *all, {topic->name, version_of(topic->record.layout)},
        [=](const layout_reports& reports) { take_layouts(self, topic, reports); });
    };
    // A missing broker can have message groups by a layout that this one has never seen.
    const auto* config = self->broker.open_topic(topic->name);
    if (topic->record.layout.empty() && config != nullptr && !needs_layout(*config))
      return self->peers.find_missing(topic->name, ask);
    ask(std::set<broker_name>{});
  });
}

void check_next_shares(pointer self, std::size_t count) {
  count = std::min(count, self->topics.size());
  const auto rest = count - std::min(count, entries_per_step);
  for (auto next = self->topics.upper_bound(self->last_checked); count > rest; --count, ++next) {
    if (next == self->topics.end()) next = self->topics.begin();
    self->last_checked = next->first;
    if (needs_round(self, next->second)) want_round(self, next->second);
  }
  self->is_checking = rest > 0;
  if (rest > 0) call_later(self, {}, [=] { check_next_shares(self, rest); });
}

void check_settled_from(pointer self, const topic_name& first,
                        const std::function<void(bool)>& then) {
  bool are_settled = true;
  const auto next = visit_slice(self->topics, std::optional{first}, [&](const auto& one) {
    are_settled &= !needs_round(self, one.second);
  });
  if (!next || !are_settled) return then(are_settled);
  call_later(self, {}, [=, rest = *next] { check_settled_from(self, rest, then); });
}

/// A topic that changes is checked at once. So a tick checks all only if the broker has changed, or
/// is being drained.
void check_shares(pointer self) {
  constexpr std::size_t topics_per_tick = 128;
  if (self->is_checking) return;
  topic_config any;
  any.perm = permission::read_write;
  const std::tuple current{self->broker.duty(), self->ports.is_writable(any),
                           self->broker.config().retired_brokers};
  auto count = self->topics.size();
  if (std::exchange(self->checked_as, current) == current && self->broker.config().drain_to.empty())
    count = std::min(count, topics_per_tick);
  check_next_shares(self, count);
}

/// The first topic with a problem is compared until it has none.
void report_layout_problem(pointer self) {
  std::string text;
  auto& names = self->with_problem;
  auto next = names.begin();
  for (std::size_t i = 0; i < entries_per_step && next != names.end(); ++i) {
    const auto found = self->topics.find(*next);
    if (found == self->topics.end() || found->second->problem.empty()) {
      next = names.erase(next);
      continue;
    }
    ++next;
    const auto& [name, topic] = *found;
    if (!leads_topic(self, topic)) continue;
    if (topic->idle_rounds == layout_rest_doublings)
      text = "topic " + name.value + " " + topic->problem;
    want_round(self, topic);
    break;
  }
  auto& board = self->ports.counters->layout_problem;
  if (!text.empty() && text != board.last()) log::warn("brokers-disagree", text);
  board.post(std::move(text));
}

ordered_pointer load_layout(pointer self, const topic_config& config) {
  auto& topic = self->topics[config.topic];
  if (!topic || topic->record.topic_created != config.created)
    topic = std::make_shared<ordered_topic>();
  topic->name = config.topic;
  topic->record = layout_record_of(config, self->broker.config().broker_name);
  topic->queues = queues_of(topic->record.layout);
  topic->fingerprint = fingerprint_of(topic->queues);
  topic->is_confirmed = false;
  if (needs_round(self, topic)) want_round(self, topic);
  return topic;
}

/// A set-aside message names the queue of its time. If its message group has moved since, it would
/// overtake earlier messages from there, so the layout in force places it.
std::optional<std::int32_t> key_hash_if_resent(pointer self, const local_send& batch) {
  if (!batch.repeated || batch.half || batch.producer_group.value != tools_group
      || !find_ordered(self, batch.topic))
    return std::nullopt;
  const auto first = check_record(batch.drafts.span());
  if (first.kind != record_kind::valid) return std::nullopt;
  const auto type = type_of(first.record.properties, false);
  if (type != message_type::fifo && type != message_type::lite) return std::nullopt;
  return java_hash(order_key_in(first.record.properties));
}

caf::error outdated_layout(const ordered_topic& topic) {
  return make_layout_error(
    "topic " + topic.name.value + " "
    + (topic.problem.empty() ? "needs a current route; try again" : topic.problem));
}

layout_in_force find_in_force(pointer self, const topic_name& name) {
  const auto* config = self->broker.open_topic(name);
  if (config == nullptr || (planted(bug::skip_first_layout) && !needs_layout(*config))) return {};
  const auto topic = config->writable() ? make_ordered(self, name) : find_ordered(self, name);
  if (!topic || topic->is_suspended) return {};
  const bool is_stuck = !topic->problem.empty() && topic->idle_rounds == layout_rest_doublings;
  if (topic->record.is_agreed && !topic->record.has_former_hash && !topic->is_adopting
      && (is_stuck || topic->site_generation >= self->ports.site_generation()))
    return {.record = &topic->record,
            .queues = &topic->queues,
            .fingerprint = topic->fingerprint,
            .has_site_moved = topic->record.site_generation != self->ports.site_generation()};
  want_round(self, topic);
  return {outdated_layout(*topic), !is_stuck};
}

send_place locate_send(pointer self, const local_send& batch) {
  if (planted(bug::keep_named_queue) && batch.key_hash) return {};
  const auto layout = find_in_force(self, batch.topic);
  if (layout.record == nullptr) return {layout.problem, layout.may_pass};
  if (batch.key_hash) {
    auto queue = queue_of_key(batch.topic, *layout.queues, *batch.key_hash);
    if (!queue) return {queue.error()};
    return {.queue = std::move(*queue), .fingerprint = layout.fingerprint};
  }
  if (layout.fingerprint == batch.layout) return {};
  const auto topic = find_ordered(self, batch.topic);
  want_round(self, topic);
  return {outdated_layout(*topic)};
}

} // namespace

ordered_pointer find_ordered(pointer self, const topic_name& topic) {
  const auto found = self->topics.find(topic);
  const bool is_open = found != self->topics.end() && self->broker.open_topic(topic) != nullptr;
  return is_open ? found->second : nullptr;
}

ordered_pointer make_ordered(pointer self, const topic_name& topic) {
  if (auto known = find_ordered(self, topic)) return known;
  const auto* config = self->broker.open_topic(topic);
  if (config == nullptr || config->topic != topic
      || !is_of_applications(topic, self->broker.config()))
    return nullptr;
  auto made = load_layout(self, *config);
  self->ports.revoke_reads(topic);
  return made;
}

void want_round(pointer self, const ordered_pointer& topic) {
  topic->wants_round = leads_topic(self, topic);
  if (topic->wants_round && !std::exchange(topic->has_round, true))
    call_later(self, {}, [=] { begin_layout_round(self, topic); });
}

} // namespace cafmq::layouts

namespace cafmq {

layout_coordinator::layout_coordinator(const broker_context& broker, broker_peers& peers,
                                       layout_ports ports)
    : state_(std::make_unique<layouts::coordinator_state>(
      layouts::coordinator_state{broker, peers, std::move(ports)})) {
  auto* const self = state_.get();
  const auto compare = [self](const topic_name& name) {
    if (const auto topic = find_ordered(self, name)) want_round(self, topic);
  };
  const auto call_later = [self](std::chrono::milliseconds delay, std::function<void()> then) {
    layouts::call_later(self, delay, std::move(then));
  };
  self->waiting.emplace(broker, peers,
                        waiting_sends::ports{[self](const local_send& batch) {
                                               return layouts::locate_send(self, batch);
                                             },
                                             [self](local_send& batch, waiting_sends::promise to) {
                                               self->ports.store(batch,
                                                                 send_responder{std::move(to)});
                                             },
                                             compare, call_later});
  self->keys.emplace(
    broker, peers,
    key_router::ports{[self](const topic_name& name) { return layouts::find_in_force(self, name); },
                      self->ports.store, compare, call_later});
}

layout_coordinator::~layout_coordinator() = default;

void layout_coordinator::take_reminder(const layout_reminder& due) {
  state_->reminders.extract(due.number).mapped()();
}

const layout_record* layout_coordinator::record_of(const topic_name& name) const {
  const auto topic = find_ordered(state_.get(), name);
  return topic ? &topic->record : nullptr;
}

const layout_record* layout_coordinator::record_in_force(const topic_name& name) const {
  const auto topic = find_ordered(state_.get(), name);
  return topic && !topic->is_suspended ? &topic->record : nullptr;
}

void layout_coordinator::refresh(const topic_name& name) {
  auto* const self = state_.get();
  const auto* config = self->broker.find_topic(name);
  if (config == nullptr || !config->writable())
    self->keys->retries().forget(name, config == nullptr);
  const auto known = self->topics.find(name);
  // A first layout is not stored before the other brokers have responded.
  if (config != nullptr
      && (has_layout(*config)
          || (known != self->topics.end()
              && known->second->record.topic_created == config->created)))
    layouts::load_layout(self, *config);
  else
    self->topics.erase(name);
}

void layout_coordinator::tend() {
  auto* const self = state_.get();
  layouts::check_shares(self);
  layouts::report_layout_problem(self);
  if (const auto& [role, is_writable, retired] = self->checked_as;
      role != broker_duty::leading || !is_writable)
    self->keys->retries().forget_routes();
  if (++self->ticks % layouts::ticks_per_comparison != 0 || self->topics.empty()) return;
  auto next = self->topics.upper_bound(self->last_compared);
  if (next == self->topics.end()) next = self->topics.begin();
  self->last_compared = next->first;
  want_round(self, next->second);
}

void layout_coordinator::check_settled(const std::function<void(bool)>& then) {
  layouts::check_settled_from(state_.get(), {}, then);
}

caf::error layout_coordinator::place(local_send& batch) {
  if (batch.layout == 0 && !batch.key_hash) {
    batch.key_hash = layouts::key_hash_if_resent(state_.get(), batch);
    if (!batch.key_hash) return {};
  }
  const auto found = layouts::locate_send(state_.get(), batch);
  if (found.problem) return found.problem;
  if ((state_->waiting->is_behind(batch) && batch.peers != local_send::peer_check::done)
      || (found.queue && found.queue->broker.value != state_->broker.config().broker_name))
    return make_layout_error("topic " + batch.topic.value
                             + " has earlier sends waiting; try again");
  if (found.queue) batch.queue = found.queue->id;
  // A gateway batches the sends of a message group, whichever queues they name.
  batch.is_placed = batch.key_hash.has_value();
  return {};
}

caf::error layout_coordinator::check_peers(local_send& batch) {
  if (batch.peers == local_send::peer_check::done || !state_->keys->is_needed(batch)) return {};
  batch.peers = local_send::peer_check::needed;
  return make_layout_error("topic " + batch.topic.value + " needs its other brokers for this send");
}

void layout_coordinator::list_masters(const topic_name& topic,
                                      caf::typed_response_promise<send_receipt> to) {
  state_->keys->retries().list_masters(topic, std::move(to));
}

std::optional<caf::result<transactions_ended>>
layout_coordinator::forward(const local_decisions& request) {
  const auto home = state_->keys->halves().take(request.decisions);
  if (!home || (request.is_permitted && !request.is_permitted(home->topic))) return std::nullopt;
  auto promise = state_->broker.promise<transactions_ended>();
  state_->peers.forward(home->broker, request,
                        [promise](const caf::expected<transactions_ended>& ended) mutable {
                          ended ? promise.deliver(*ended) : promise.deliver(ended.error());
                        });
  return caf::result<transactions_ended>{promise};
}

void layout_coordinator::defer(local_send batch, caf::typed_response_promise<send_receipt> promise,
                               const caf::error& why) {
  if (batch.peers == local_send::peer_check::needed)
    return state_->keys->add(std::move(batch), std::move(promise));
  state_->waiting->add(std::move(batch), std::move(promise), why);
}

} // namespace cafmq
