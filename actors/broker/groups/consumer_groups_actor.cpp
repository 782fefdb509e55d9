#include "actors/broker/groups/consumer_groups_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <cassert>
#include <utility>

#include "actors/broker/protocol/group_messages.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/rules/added_queues.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

/// What members subscribed to when the group last ran. Equal subscriptions are not stored for that,
/// because they follow from the queues that had owners, and from the last filters.
inherit_subscriptions former_subscriptions(const observed_consumers& observed,
                                           const std::vector<queue_owner>& owners) {
  if (!observed.selections.empty()) return {observed.selections, true};
  std::map<topic_name, subscription> topics;
  for (const auto& one : owners)
    if (!is_retry_topic(one.queue.topic))
      topics.try_emplace(one.queue.topic, subscription{one.queue.topic});
  for (const auto& one : observed.filters)
    if (topics.contains(one.topic)) topics[one.topic] = one;
  inherit_subscriptions result;
  for (const auto& [topic, one] : topics)
    result.subscriptions.push_back(one);
  return result;
}

} // namespace

const consumer_group_handle* consumer_groups::living(const group_name& group) const {
  auto found = entries_.find(group);
  return found == entries_.end() || !found->second.consumers ? nullptr : &found->second.consumers;
}

caf::error consumer_groups::being_deleted(const group_name& group) const {
  return make_error(errc::system_busy, "group " + group.value + " is being deleted from broker "
                                         + broker_.config().broker_name
                                         + "; try again in a moment");
}

caf::error consumer_groups::check_room(const group_name& group) const {
  if (entries_.size() < groups_max || entries_.contains(group)) return {};
  return too_many(broker_.config(), "groups");
}

caf::error consumer_groups::reserve_name(const group_name& group) {
  if (auto refused = check_room(group)) return refused;
  entries_[group].has_producers = true;
  return {};
}

void consumer_groups::release_name(const group_name& group) {
  const auto found = entries_.find(group);
  if (found == entries_.end()) return;
  auto& entry = found->second;
  entry.has_producers = false;
  if (entry.consumers || entry.is_loading || entry.is_closed) return;
  broadcasts_.forget(group);
  filters_.forget(group);
  entries_.erase(found);
}

void consumer_groups::with_group(const group_name& group, on_actor go_on) {
  if (const auto* known = living(group)) return go_on(*known);
  await_group(group, std::move(go_on));
}

void consumer_groups::await_group(const group_name& group, on_actor go_on) {
  assert(living(group) == nullptr);
  auto& entry = entries_[group];
  if (entry.is_closed) return go_on(being_deleted(group));
  entry.waiting.push_back(std::move(go_on));
  if (std::exchange(entry.is_loading, true)) return;
  loading_.insert(group);
  save_and_load(group);
}

/// A new group is on disk before anything of it is answered.
void consumer_groups::save_and_load(const group_name& group) {
  if (catalog_.find(group) != nullptr) return load(group);
  broker_.request(broker_.metadata_store(), save_group{group})
    .then(
      [=, this](const metadata_saved&) {
        catalog_.add(group);
        load(group);
      },
      [=, this](caf::error& failure) { loaded(group, std::move(failure)); });
}

void consumer_groups::load(const group_name& group) {
  broker_.request(broker_.metadata_store(), load_offsets{group})
    .then([=, this](const group_progress& stored) { loaded(group, stored); },
          [=, this](caf::error& failure) { loaded(group, std::move(failure)); });
}

/// The group's offsets were read, or cannot be read: those who waited go on.
void consumer_groups::loaded(const group_name& group, const caf::expected<group_progress>& stored) {
  loading_.erase(group);
  auto known = entries_.find(group);
  if (known == entries_.end() || !known->second.is_loading) return; // all have ended
  auto& entry = known->second;
  entry.is_loading = false;
  caf::expected<consumer_group_handle> made{caf::error{}};
  if (auto refused = broker_.check_role(service::groups)) {
    made = std::move(refused);
  } else if (stored) {
    note_used_topics(*stored);
    entry.consumers = ports_.make_consumer_group(*stored);
    broker_.actor()->monitor(entry.consumers);
    by_actor_.emplace(entry.consumers.address(), group);
    ports_.admit_watcher(entry.consumers);
    made = entry.consumers;
    if (const auto* settings = catalog_.find(group))
      if (auto former = former_subscriptions(settings->observed, stored->owners);
          !former.subscriptions.empty())
        broker_.send(entry.consumers, std::move(former));
    if (std::ranges::any_of(stored->owners, &queue_owner::is_locked))
      note_ordered_consumer(group); // an earlier release has not stored that
  } else {
    log::error("group-not-loaded", "group ", group,
               " could not be saved or loaded: ", sentence(stored.error()));
    made = stored.error();
  }
  auto waiting = std::exchange(entry.waiting, {});
  for (auto& go_on : waiting)
    go_on(made);
}

void consumer_groups::note_used_topics(const group_progress& progress) {
  used_.add_queues(progress.group, progress.offsets);
  used_.add_queues(progress.group, progress.owners);
  used_.add_queues(progress.group, progress.resets);
  for (const auto& one : progress.popped)
    used_.add(progress.group, stored_queue_of(one.queue).topic);
}

bool consumer_groups::handle_down(const caf::actor_addr& who) {
  const auto known = by_actor_.extract(who);
  const auto found = known ? entries_.find(known.mapped()) : entries_.end();
  if (found == entries_.end()) return false;
  auto& [group, entry] = *found;
  if (entry.consumers.address() != who) return true;
  ports_.dismiss_watcher(who);
  entry.consumers = nullptr;
  if (const auto deletion = std::exchange(entry.ended, {}))
    deletion();
  else
    log::error("group-actor-died", "the actor of consumer group ", group,
               " died; it restarts from the stored offsets when it is next needed");
  return true;
}

void consumer_groups::forget_offsets_in(const topic_name& topic) {
  broker_.send(broker_.metadata_store(), forget_offsets{topic, {}});
  for (const std::string_view prefix : {retry_topic_prefix, dead_letter_topic_prefix}) {
    if (!topic.value.starts_with(prefix)) continue;
    const group_name owner{topic.value.substr(prefix.size())};
    if (const auto* known = catalog_.find(owner)) {
      auto observed = known->observed;
      forget_jumps(observed, topic);
      observed.failures_deleted_at = std::max(observed.failures_deleted_at, broker_.wall_time());
      store_observed(owner, observed);
    }
  }
  auto groups = used_.groups_of(topic);
  groups.insert(loading_.begin(), loading_.end());
  for (const auto& group : groups) {
    const auto found = entries_.find(group);
    if (found == entries_.end()) continue;
    auto& entry = found->second;
    broadcasts_.forget_positions(group, topic);
    if (entry.consumers)
      broker_.send(entry.consumers, forget_topic{topic});
    else if (entry.is_loading) // behind the commits that wait already
      entry.waiting.push_back([=, this](const caf::expected<consumer_group_handle>& made) {
        if (made) broker_.send(*made, forget_topic{topic});
      });
  }
}

void consumer_groups::start_in_added_queues(const std::vector<queue_position>& added,
                                            const std::function<bool()>& is_current,
                                            const confirmation& save) {
  get_topic_progress query;
  for (const auto& one : added)
    query.topics.insert(one.queue.topic);
  const auto store = [=, this](const all_progress& all) {
    if (!is_current()) return;
    if (const auto refused = broker_.check_role(service::groups)) return save(refused);
    for (const auto& one : all.groups)
      store_starts(one.group, missing_starts(one, added));
    save({});
  };
  save_commits_in(query.topics, [=, this] {
    broker_.request(broker_.metadata_store(), query).then(store, save);
  });
}

/// A group saves its commits after a delay, so the store may not know yet that it reads a topic.
void consumer_groups::save_commits_in(const std::set<topic_name>& topics,
                                      const std::function<void()>& then) {
  std::vector<consumer_group_handle> running;
  for (const auto& topic : topics)
    for (const auto& group : used_.groups_of(topic))
      if (const auto entry = entries_.find(group);
          entry != entries_.end() && entry->second.consumers)
        running.push_back(entry->second.consumers);
  const countdown open{running.size(),
                       [=](const caf::error&) { then(); }}; // a group may have ended
  for (const auto& group : running) // it saves before it reports that nothing is unfinished
    broker_.request(group, get_unfinished{})
      .then([=](const unfinished_messages&) { open.finish(); },
            [=](const caf::error&) { open.finish(); });
}

void consumer_groups::store_starts(const group_name& group,
                                   const std::vector<queue_position>& starts) {
  const auto entry = entries_.find(group);
  if (starts.empty() || (entry != entries_.end() && entry->second.is_closed)) return;
  broker_.send(broker_.metadata_store(), save_offsets{group, starts});
  if (entry == entries_.end() || !(entry->second.consumers || entry->second.is_loading)) return;
  used_.add_queues(group, starts);
  with_group(group, [=, this](const caf::expected<consumer_group_handle>& actor) {
    if (actor) broker_.send(*actor, merge_progress{{{group, starts}}});
  });
}

/// Also to the store: it has those groups that nobody needs here now.
void consumer_groups::merge(const merge_progress& theirs) {
  for (const auto& progress : theirs.groups) {
    if (catalog_.find(progress.group) == nullptr && !catalog_.was_deleted(progress.group))
      catalog_.remember(progress.group);
    auto found = entries_.find(progress.group);
    if (found == entries_.end()) continue;
    note_used_topics(progress);
    merge_progress its{{progress}, theirs.is_newer};
    // The topic may have been made again here, while the other member went on with the former one.
    std::erase_if(its.groups.front().offsets, [&](const queue_position& position) {
      return !broker_.is_in_open_topic(position);
    });
    if (found->second.consumers)
      broker_.send(found->second.consumers, std::move(its));
    else if (found->second.is_loading)
      found->second.waiting.push_back([=, this](const caf::expected<consumer_group_handle>& made) {
        if (made) broker_.send(*made, its);
      });
  }
  broker_.request(broker_.metadata_store(), theirs)
    .then([](const metadata_saved&) {},
          [](const caf::error& why) {
            log::error("offsets-not-saved",
                       "group offsets from another replica were not written: ", sentence(why));
          });
}

void consumer_groups::gather_commits(std::function<void()> then) {
  // A member that does not respond keeps nobody waiting for longer.
  constexpr std::chrono::milliseconds commit_patience{500};
  auto open = std::make_shared<std::size_t>(1);
  auto close_one = [open, then = std::move(then)] {
    if (--*open == 0) then();
  };
  for (const auto& [group, entry] : entries_) {
    if (!entry.consumers || !entry.was_joined) continue;
    ++*open;
    make_request(broker_.actor(), entry.consumers, commit_patience, get_group_summary{true})
      .then([=](const group_summary&) { close_one(); }, [=](const caf::error&) { close_one(); });
  }
  close_one();
}

/// In steps, between which the broker serves sends. No group gets a new actor meanwhile.
void consumer_groups::close_from(const group_name& first, const std::function<void()>& then) {
  assert(!broker_.serves_groups());
  constexpr std::size_t groups_per_step = 128;
  std::vector<std::pair<group_name, consumer_group_handle>> step;
  for (auto one = entries_.lower_bound(first);
       one != entries_.end() && step.size() < groups_per_step; ++one)
    if (one->second.consumers) step.emplace_back(one->first, one->second.consumers);
  if (step.empty()) return then();
  const countdown open{step.size(), [=, this, last = step.back().first](const caf::error&) {
                         close_from(last, then);
                       }};
  for (const auto& [group, actor] : step)
    close_group(group, actor, open);
}

/// Ends the actor, and then calls its entry's `ended`. It waits for a request that fails with the
/// actor.
void consumer_groups::close_group(const group_name& group, const consumer_group_handle& actor,
                                  const countdown& open) {
  const auto finish = [=, this] {
    if (const auto entry = entries_.find(group);
        entry != entries_.end() && entry->second.consumers == actor) {
      ports_.dismiss_watcher(actor.address());
      entry->second.consumers = nullptr;
      by_actor_.erase(actor.address());
      if (const auto ended = std::exchange(entry->second.ended, {})) ended();
    }
    open.finish();
  };
  broker_.end_child(actor);
  broker_.request(actor, fetch_offsets{group, {}})
    .then([=](const committed_offsets&) { finish(); }, [=](const caf::error&) { finish(); });
}

void consumer_groups::end(const caf::error& why) {
  for (auto& [group, entry] : entries_) {
    for (auto& go_on : std::exchange(entry.waiting, {}))
      go_on(why);
    if (entry.consumers) broker_.end_child(entry.consumers);
  }
  entries_.clear();
  filters_.clear();
  by_actor_.clear();
  loading_.clear();
  used_ = {};
  broadcasts_.clear();
}

} // namespace cafmq
