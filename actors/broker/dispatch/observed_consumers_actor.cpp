// What a broker stores about the consumers of a group.
#include <algorithm>

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_lag_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/rules/read_selection.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

/// Members that disagree would cause a write with each heartbeat.
constexpr std::chrono::seconds filter_store_interval{10};

/// It applies at once, also where it cannot be stored. Pre: the group is known.
void store_observed(pointer self, const group_name& group, const observed_consumers& observed) {
  auto& broker = self->state;
  if (const auto entry = broker.groups->entries.find(group);
      entry != broker.groups->entries.end() && entry->second.is_closed)
    return;
  auto changed = *settings_of(broker, group);
  const auto before = changed;
  changed.observed = observed;
  const auto* newest = &broker.groups->on_disk.set(group, std::move(changed));
  if (const auto writing = broker.groups->unsaved.find(group);
      writing != broker.groups->unsaved.end()) {
    writing->second.settings.observed = observed;
    newest = &writing->second.settings;
  }
  if (!check_duty(broker, service::writing))
    make_request(self, broker.parts.metadata_store, caf::infinite, set_group{group, *newest})
      .then([](const metadata_saved&) {},
            [=](const caf::error& why) {
              log::error("group-not-saved", "group ", group, " was not written: ", sentence(why));
            });
  note_group_changes(self, {{group, before}});
}

/// At once if the broker knows the group, and else when a request has created it.
void when_known(pointer self, const group_name& group,
                const std::function<void(const group_settings&)>& then) {
  if (const auto* known = settings_of(self->state, group)) return then(*known);
  const auto entry = self->state.groups->entries.find(group);
  if (entry == self->state.groups->entries.end() || !entry->second.is_loading
      || std::ssize(entry->second.waiting) > self->state.config.group_members_max)
    return;
  entry->second.waiting.emplace_back([=](const caf::expected<consumer_group_handle>& made) {
    if (const auto* known = made ? settings_of(self->state, group) : nullptr) then(*known);
  });
}

} // namespace

void note_ordered_consumer(pointer self, const group_name& group) {
  if (const auto* known = settings_of(self->state, group); known && known->observed.is_ordered)
    return;
  when_known(self, group, [=](const group_settings& known) {
    auto observed = known.observed;
    if (!std::exchange(observed.is_ordered, true)) store_observed(self, group, observed);
  });
}

void note_subscriptions(pointer self, const join_consumer_group& joined) {
  const auto note = [self, group = joined.group,
                     wanted = joined.subscriptions](const group_settings& known) {
    const auto found = self->state.groups->entries.find(group);
    if (found == self->state.groups->entries.end()) return;
    auto& entry = found->second;
    const auto& before = entry.unsaved_filters ? *entry.unsaved_filters : known.observed.filters;
    auto filters = filters_after(before, wanted);
    if (filters == before) return;
    const bool is_scheduled = std::exchange(entry.unsaved_filters, std::move(filters)).has_value();
    const auto earliest = self->clock().now() - filter_store_interval;
    if (!entry.filters_stored || *entry.filters_stored <= earliest)
      return save_filters(self, group);
    if (!is_scheduled)
      self->delayed_send(self, *entry.filters_stored - earliest, filters_due{group});
    update_lag_monitor(self, std::set{group});
  };
  if (settings_of(self->state, joined.group) != nullptr
      || !filters_after({}, joined.subscriptions).empty())
    when_known(self, joined.group, note);
}

void save_filters(pointer self, const group_name& group) {
  const auto* known = settings_of(self->state, group);
  const auto found = self->state.groups->entries.find(group);
  if (found == self->state.groups->entries.end()) return;
  auto filters = std::exchange(found->second.unsaved_filters, std::nullopt);
  if (known == nullptr || !filters) return;
  found->second.filters_stored = self->clock().now();
  auto observed = known->observed;
  observed.filters = std::move(*filters);
  store_observed(self, group, observed);
}

void take_skipped(pointer self, const group_skipped& notification) {
  const auto* known = settings_of(self->state, notification.group);
  if (known == nullptr || check_duty(self->state, service::writing)) return;
  auto observed = known->observed;
  add_skipped(observed.skipped, notification.ranges);
  if (observed != known->observed) store_observed(self, notification.group, observed);
}

} // namespace cafmq::front_door
