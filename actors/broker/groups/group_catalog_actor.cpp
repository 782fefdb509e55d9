#include "actors/broker/groups/group_catalog_actor.hpp"

#include <cassert>
#include <utility>

#include "actors/broker/lanes/lane_coordinator_actor.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/rules/group_start.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/behavior_actor.hpp"
#include "actors/support/log.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/operations.hpp"
#include "messages/storing.hpp"

namespace cafmq {

namespace {

/// Tools and sessions also read the settings with this request.
bool is_query(const local_group_update& change) {
  return change.retry_times_max < 0 && change.consume_enable < 0 && change.consume_orderly < 0
         && !change.settings && !change.backoff && change.attributes.empty()
         && change.request_modes.empty();
}

group_settings settings_or_default(const group_map& groups, const group_name& group) {
  const auto* known = groups.find(group);
  return known == nullptr ? group_settings{} : *known;
}

} // namespace

group_catalog::group_catalog(const broker_context& broker, snapshot_worker& listing_worker,
                             const group_ports& ports, group_listener on_listed,
                             std::map<group_name, group_settings> stored)
    : broker_(broker), listing_worker_(listing_worker), ports_(ports),
      on_listed_(std::move(on_listed)) {
  set_all(std::move(stored));
  for (const auto& [group, settings] : on_disk_)
    ports_.counters->group_starts.set(group, settings.observed.start);
}

group_catalog::requests::behavior_type group_catalog::behavior() {
  return checked_behavior<requests>(
    broker_.while_serving(service::writing, this, &group_catalog::change),
    [this](const update_group& request) -> caf::result<group_updated> {
      if (auto refused = broker_.check_role(service::writing)) return refused;
      return change({request});
    },
    broker_.while_serving(service::writing, this, &group_catalog::adopt),
    [this](const get_group_settings& request) { return list(request); },
    [this](const get_group_config& request) { return config_of(request.group); });
}

bool group_catalog::was_deleted(const group_name& group) const {
  return deleted_.contains(group) && !on_disk_.contains(group);
}

bool group_catalog::is_light(const group_name& group) const {
  return broker_.config().store.enable_lmq && is_light_name(group.value) && find(group) == nullptr;
}

caf::result<group_settings_table> group_catalog::list(const get_group_settings& request) {
  if (const auto& all = on_disk_; !request.group)
    return listing_worker_.respond<group_settings_table>(broker_.actor(), all.size(), [all] {
      return group_settings_table{{all.begin(), all.end()}};
    });
  group_settings_table result;
  if (const auto* known = find(*request.group)) result.groups.emplace(*request.group, *known);
  return result;
}

group_config group_catalog::config_of(const group_name& group) const {
  const auto* known = find(group);
  return known == nullptr ? group_config{} : group_config{*known};
}

void group_catalog::add(const group_name& group) {
  if (!on_disk_.contains(group)) on_disk_.set(group, {});
  ++revision_;
  on_listed_(std::set{group});
}

void group_catalog::remember(const group_name& group) {
  if (on_disk_.size() >= groups_max || is_light(group)) return;
  add(group);
  broker_.request(broker_.metadata_store(), save_group{group})
    .then([](const metadata_saved&) {},
          [=, this](const caf::error& failure) {
            log::error("group-not-saved", "group ", group, " was not written: ", sentence(failure));
            on_disk_.erase(group);
            ++revision_;
            on_listed_(std::set{group});
          });
}

bool group_catalog::remove(const group_name& group, bool keeps_offsets) {
  const bool had_tombstone = deleted_.erase(group) > 0;
  const bool was_known = on_disk_.erase(group) || had_tombstone;
  if (keeps_offsets) deleted_.insert(group);
  note_changes({{group, {}}});
  send_backs_.forget(group);
  ports_.counters->topics.forget(group);
  return was_known;
}

group_settings group_catalog::settings_before(const local_group_update& wanted) const {
  const auto* known = find(wanted.group);
  group_settings unconfigured;
  if (known != nullptr) unconfigured.observed.start = known->observed.start;
  if (known != nullptr && *known != unconfigured) return *known;
  const auto named = wanted.attributes.find(lane_parent_attribute);
  const auto* parent =
    named == wanted.attributes.end() ? nullptr : find({named->second.value_or("")});
  if (parent == nullptr) return unconfigured;
  auto result = settings_for_new_lane(*parent);
  result.observed = unconfigured.observed;
  return result;
}

caf::result<group_updated> group_catalog::change(const local_group_update& wanted) {
  if (auto named = check_name(wanted.group); !named) return named.error();
  const auto* known = find(wanted.group);
  if (known == nullptr && wanted.is_implicit && !broker_.config().auto_create_subscription_group)
    return no_group(broker_.config(), wanted.group);
  if (known != nullptr && wanted.start) {
    if (auto observed = known->observed; merge_start(observed.start, *wanted.start))
      store_observed(wanted.group, observed);
    return group_updated{*find(wanted.group)};
  }
  const auto earlier = unsaved_.find(wanted.group);
  const bool is_writing = earlier != unsaved_.end();
  const auto stored = settings_before(wanted);
  auto settings = changed_settings(is_writing ? earlier->second.settings : stored, wanted);
  if (!settings) return settings.error();
  // A copy of another broker's group gets the start that it has there.
  if (known == nullptr && !wanted.is_implicit && !wanted.revision && !is_tools_group(wanted.group)
      && starts_by_subscription(*settings))
    merge_start(settings->observed.start, {broker_.wall_time()});
  if (auto refused = ports_.lanes().check_change(wanted, *settings)) return refused;
  if (auto examined = ports_.lanes().examine_new_lane(wanted, *settings))
    return std::move(*examined);
  group_updated answer{*settings, known == nullptr};
  if (known != nullptr && !is_writing && stored == *settings)
    return is_query(wanted) ? caf::result<group_updated>{answer} : broker_.when_confirmed(answer);
  if (!wanted.start) broker_.audit(change_text(wanted));
  auto& write = unsaved_[wanted.group];
  write = {*settings, write.writes + 1};
  const auto end_write = [this, group = wanted.group] {
    if (--unsaved_[group].writes == 0) unsaved_.erase(group);
  };
  auto promise = broker_.promise<group_updated>();
  broker_.request(broker_.metadata_store(), set_group{wanted.group, *settings})
    .then(
      [=, this](const metadata_saved&) mutable {
        end_write();
        apply_settings(wanted, answer.settings);
        const auto confirm = [=, this] {
          broker_.confirm_definitions(deliver_if_confirmed(promise, answer));
        };
        lane_in(answer.settings) ? ports_.lanes().apply(wanted.group, confirm) : confirm();
      },
      [=](caf::error& why) mutable {
        end_write();
        promise.deliver(std::move(why));
      });
  return promise;
}

/// The group's consumers may have been observed while the settings were being written.
void group_catalog::apply_settings(const local_group_update& wanted, group_settings settings) {
  auto stored = settings_or_default(on_disk_, wanted.group);
  const auto written = std::exchange(settings.observed, stored.observed);
  if (find(wanted.group) == nullptr) settings.observed.start = written.start;
  merge_start(settings.observed.start, {written.start.at});
  if (wanted.consume_orderly == 0)
    settings.observed.is_ordered = settings.observed.pops_fifo_topic = false;
  on_disk_.set(wanted.group, std::move(settings));
  note_changes({{wanted.group, std::move(stored)}});
}

caf::result<group_updated> group_catalog::adopt(const adopt_group& moved) {
  if (const auto* known = find(moved.group)) return group_updated{*known};
  return change(replacement_of(moved.group, {}, moved.settings));
}

void group_catalog::store_observed(const group_name& group, const observed_consumers& observed,
                                   const confirmation& saved) {
  assert(on_disk_.contains(group));
  auto changed = *find(group);
  const auto before = changed;
  changed.observed = observed;
  const auto* newest = &on_disk_.set(group, std::move(changed));
  if (const auto writing = unsaved_.find(group); writing != unsaved_.end()) {
    writing->second.settings.observed = observed;
    newest = &writing->second.settings;
  }
  if (!broker_.check_role(service::writing))
    broker_.request(broker_.metadata_store(), set_group{group, *newest})
      .then(
        [=](const metadata_saved&) {
          if (saved) saved({});
        },
        [=](const caf::error& why) {
          log::error("group-not-saved", "group ", group, " was not written: ", sentence(why));
          if (saved) saved(why);
        });
  note_changes({{group, before}});
}

/// As config/subscriptionGroup.json has them.
void group_catalog::set_all(std::map<group_name, group_settings> groups) {
  deleted_.clear();
  std::erase_if(groups, [this](const auto& one) {
    return one.second.is_deleted && deleted_.insert(one.first).second;
  });
  on_disk_ = group_map{std::move(groups)};
}

void group_catalog::learn(std::map<group_name, group_settings> groups) {
  const auto former = on_disk_;
  set_all(std::move(groups));
  std::map<group_name, group_settings> before;
  for (const auto& [group, settings] : former)
    if (const auto* now = on_disk_.find(group); now == nullptr || *now != settings)
      before.emplace(group, settings);
  for (const auto& [group, settings] : on_disk_)
    if (!former.contains(group)) before.try_emplace(group);
  note_changes(before);
}

void group_catalog::learn(const group_changes& changes) {
  std::map<group_name, group_settings> before;
  const auto erase = [&](const group_name& group) {
    before.try_emplace(group, settings_or_default(on_disk_, group));
    on_disk_.erase(group);
    deleted_.erase(group);
  };
  for (const auto& group : changes.removed) {
    erase(group);
    send_backs_.forget(group);
    ports_.counters->topics.forget(group);
  }
  for (const auto& [group, settings] : changes.changed) {
    erase(group);
    if (settings.is_deleted)
      deleted_.insert(group);
    else
      on_disk_.set(group, settings);
  }
  note_changes(before);
}

void group_catalog::note_changes(const std::map<group_name, group_settings>& before) {
  ++revision_;
  for (const auto& [group, former] : before)
    if (const auto* now = find(group))
      ports_.counters->group_starts.set(group, now->observed.start);
    else
      ports_.counters->group_starts.set(group, {});
  ports_.on_changed(before);
}

} // namespace cafmq
