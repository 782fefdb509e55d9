#include "actors/broker/dispatch/broker_group_moves_actor.hpp"

#include <caf/typed_response_promise.hpp>
#include <utility>

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_lag_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/broker/dispatch/broker_routes_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/route_watches_actor.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/names.hpp"

namespace cafmq::front_door {

namespace {

group_settings settings_before(const state& broker, const update_group& change) {
  const auto* known = settings_of(broker, change.group);
  if (known != nullptr && *known != group_settings{}) return *known;
  const auto named = change.attributes.find(lane_parent_attribute);
  const auto* parent =
    named == change.attributes.end() ? nullptr : settings_of(broker, {named->second.value_or("")});
  return parent == nullptr ? group_settings{} : settings_for_new_lane(*parent);
}

/// Tools and sessions also read the settings with this request.
bool is_query(const update_group& change) {
  return change.retry_times_max < 0 && change.consume_enable < 0 && change.consume_orderly < 0
         && !change.settings && change.attributes.empty() && change.request_modes.empty();
}

group_settings settings_or_default(const group_map& groups, const group_name& group) {
  const auto* known = groups.find(group);
  return known == nullptr ? group_settings{} : *known;
}

/// The group's consumers may have been observed while the settings were being written.
void apply_settings(pointer self, const update_group& change, group_settings settings) {
  auto& groups = self->state.groups->on_disk;
  auto stored = settings_or_default(groups, change.group);
  settings.observed = stored.observed;
  if (change.consume_orderly == 0) settings.observed.is_ordered = false;
  groups.set(change.group, std::move(settings));
  note_group_changes(self, {{change.group, std::move(stored)}});
}

} // namespace

caf::result<group_updated> change_group(pointer self, const update_group& change) {
  if (auto named = check_name(change.group); !named) return named.error();
  const auto& broker = self->state;
  auto& unsaved = broker.groups->unsaved;
  const auto* known = settings_of(broker, change.group);
  if (known == nullptr && change.is_implicit && !broker.config.auto_create_subscription_group)
    return no_group(broker, change.group);
  const auto earlier = unsaved.find(change.group);
  const bool is_writing = earlier != unsaved.end();
  const auto stored = settings_before(broker, change);
  const auto settings = changed_settings(is_writing ? earlier->second.settings : stored, change);
  if (!settings) return settings.error();
  if (auto refused = broker.lanes->check_change(change, *settings)) return refused;
  if (auto examined = self->state.lanes->examine_new_lane(change, *settings))
    return std::move(*examined);
  group_updated answer{*settings, known == nullptr};
  if (known != nullptr && !is_writing && stored == *settings)
    return is_query(change) ? caf::result<group_updated>{answer} : when_confirmed(self, answer);
  audit::native_change(self->system(), self->current_sender(), change_text(change));
  auto& write = unsaved[change.group];
  write = {*settings, write.writes + 1};
  const auto end_write = [self, group = change.group] {
    auto& all = self->state.groups->unsaved;
    if (--all[group].writes == 0) all.erase(group);
  };
  auto promise = self->make_response_promise<group_updated>();
  make_request(self, broker.parts.metadata_store, caf::infinite, set_group{change.group, *settings})
    .then(
      [=](const metadata_saved&) mutable {
        end_write();
        apply_settings(self, change, answer.settings);
        const auto confirm = [=] {
          confirm_definitions(self, deliver_if_confirmed(promise, answer));
        };
        lane_in(answer.settings) ? self->state.lanes->apply(change.group, confirm) : confirm();
      },
      [=](caf::error& why) mutable {
        end_write();
        promise.deliver(std::move(why));
      });
  return promise;
}

caf::result<group_settings_table> list_settings(pointer self, const get_group_settings& request) {
  auto& broker = self->state;
  if (const auto& all = broker.groups->on_disk; !request.group)
    return broker.listing_worker.respond<group_settings_table>(self, all.size(), [all] {
      return group_settings_table{{all.begin(), all.end()}};
    });
  group_settings_table result;
  if (const auto* known = settings_of(broker, *request.group))
    result.groups.emplace(*request.group, *known);
  return result;
}

group_config config_of(const state& broker, const group_name& group) {
  const auto* known = settings_of(broker, group);
  return {known == nullptr ? std::string{} : encode_group_settings(group, *known)};
}

void learn_groups(pointer self, std::map<group_name, group_settings> groups) {
  auto& desk = *self->state.groups;
  const auto former = desk.on_disk;
  desk.set_groups(std::move(groups));
  std::map<group_name, group_settings> before;
  for (const auto& [group, settings] : former)
    if (const auto* now = desk.on_disk.find(group); now == nullptr || *now != settings)
      before.emplace(group, settings);
  for (const auto& [group, settings] : desk.on_disk)
    if (!former.contains(group)) before.try_emplace(group);
  note_group_changes(self, before);
}

void learn_groups(pointer self, const group_changes& changes) {
  auto& groups = *self->state.groups;
  std::map<group_name, group_settings> before;
  const auto erase = [&](const group_name& group) {
    before.try_emplace(group, settings_or_default(groups.on_disk, group));
    groups.on_disk.erase(group);
    groups.deleted.erase(group);
  };
  for (const auto& group : changes.removed) {
    erase(group);
    groups.send_backs.forget(group);
    self->state.parts.counters->topics.forget(group);
  }
  for (const auto& [group, settings] : changes.changed) {
    erase(group);
    if (settings.is_deleted)
      groups.deleted.insert(group);
    else
      groups.on_disk.set(group, settings);
  }
  note_group_changes(self, before);
}

/// Also to the store: it has those groups that nobody needs here now.
void merge_into_groups(pointer self, const merge_progress& theirs) {
  auto& broker = self->state;
  for (const auto& progress : theirs.groups) {
    if (settings_of(broker, progress.group) == nullptr && !was_deleted(broker, progress.group))
      remember_group(self, progress.group);
    auto found = broker.groups->entries.find(progress.group);
    if (found == broker.groups->entries.end()) continue;
    note_used_topics(broker, progress);
    merge_progress its{{progress}, theirs.is_newer};
    // The topic may have been made again here, while the other member went on with the former one.
    std::erase_if(its.groups.front().offsets, [&](const queue_position& position) {
      return !is_in_open_topic(broker, position);
    });
    if (found->second.consumers)
      self->send(found->second.consumers, std::move(its));
    else if (found->second.is_loading)
      found->second.waiting.push_back([=](const caf::expected<consumer_group_handle>& made) {
        if (made) self->send(*made, its);
      });
  }
  make_request(self, broker.parts.metadata_store, caf::infinite, theirs)
    .then([](const metadata_saved&) {},
          [](const caf::error& why) {
            log::error("offsets-not-saved",
                       "group offsets from another replica were not written: ", sentence(why));
          });
}

namespace {

/// A member that does not answer keeps nobody waiting for longer.
constexpr std::chrono::milliseconds commit_patience{500};

} // namespace

void gather_commits(pointer self, std::function<void()> then) {
  auto open = std::make_shared<std::size_t>(1);
  auto close_one = [open, then = std::move(then)] {
    if (--*open == 0) then();
  };
  for (const auto& [group, entry] : self->state.groups->entries) {
    if (!entry.consumers || !entry.was_joined) continue;
    ++*open;
    make_request(self, entry.consumers, commit_patience, get_group_summary{true})
      .then([=](const group_summary&) { close_one(); }, [=](const caf::error&) { close_one(); });
  }
  close_one();
}

namespace {

/// Ends the actor, and then calls its entry's `ended`. It waits for a request that fails with the
/// actor.
void close_group(pointer self, const group_name& group, const consumer_group_handle& actor,
                 const countdown& open) {
  const auto finish = [=] {
    auto& entries = self->state.groups->entries;
    if (const auto entry = entries.find(group);
        entry != entries.end() && entry->second.consumers == actor) {
      dismiss_watcher(self, actor.address());
      entry->second.consumers = nullptr;
      self->state.groups->by_actor.erase(actor.address());
      if (const auto ended = std::exchange(entry->second.ended, {})) ended();
    }
    open.finish();
  };
  self->demonitor(actor.address());
  self->send_exit(actor, caf::exit_reason::user_shutdown);
  make_request(self, actor, caf::infinite, fetch_offsets{group, {}})
    .then([=](const committed_offsets&) { finish(); }, [=](const caf::error&) { finish(); });
}

/// In steps, between which the broker serves sends. Pre: no group gets a new actor.
void close_groups_from(pointer self, const group_name& first, const std::function<void()>& then) {
  constexpr std::size_t groups_per_step = 128;
  const auto& entries = self->state.groups->entries;
  std::vector<std::pair<group_name, consumer_group_handle>> step;
  for (auto one = entries.lower_bound(first); one != entries.end() && step.size() < groups_per_step;
       ++one)
    if (one->second.consumers) step.emplace_back(one->first, one->second.consumers);
  if (step.empty()) return then();
  const countdown open{step.size(), [=, last = step.back().first](const caf::error&) {
                         close_groups_from(self, last, then);
                       }};
  for (const auto& [group, actor] : step)
    close_group(self, group, actor, open);
}

} // namespace

void close_groups(pointer self, const caf::error& why, std::function<void()> then) {
  end_lag_monitor(self);
  close_groups_from(self, {}, [=, closed = std::move(then)] {
    end_groups(self, why); // producers
    closed();
  });
}

void end_groups(pointer self, const caf::error& why) {
  end_lag_monitor(self);
  for (auto& [group, entry] : self->state.groups->entries) {
    for (auto& go_on : std::exchange(entry.waiting, {}))
      go_on(why);
    if (entry.consumers) {
      self->demonitor(entry.consumers.address());
      self->send_exit(entry.consumers, caf::exit_reason::user_shutdown);
    }
    if (entry.producers) {
      self->demonitor(entry.producers.address());
      self->send_exit(entry.producers, caf::exit_reason::user_shutdown);
    }
  }
  self->state.groups->entries.clear();
  self->state.groups->by_actor.clear();
  self->state.groups->loading.clear();
  self->state.groups->used = {};
  self->state.groups->memberships = producer_memberships{};
}

} // namespace cafmq::front_door
