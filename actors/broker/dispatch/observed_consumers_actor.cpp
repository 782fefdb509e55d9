// What a broker stores about the consumers of a group.
#include <algorithm>

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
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
  auto* newest = &broker.groups->on_disk.at(group);
  const auto before = *newest;
  newest->observed = observed;
  if (const auto writing = broker.groups->unsaved.find(group);
      writing != broker.groups->unsaved.end()) {
    newest = &writing->second.settings;
    newest->observed = observed;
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
  const auto* stored = settings_of(self->state, joined.group);
  const auto before = stored == nullptr ? std::vector<subscription>{} : stored->observed.filters;
  if (filters_after(before, joined.subscriptions) == before) return;
  when_known(self, joined.group, [=](const group_settings& known) {
    const auto entry = self->state.groups->entries.find(joined.group);
    const auto now = self->clock().now();
    if (entry == self->state.groups->entries.end()
        || entry->second.filters_stored > now - filter_store_interval)
      return;
    entry->second.filters_stored = now;
    auto observed = known.observed;
    observed.filters = filters_after(observed.filters, joined.subscriptions);
    store_observed(self, joined.group, observed);
  });
}

void take_skipped(pointer self, const group_skipped& news) {
  const auto* known = settings_of(self->state, news.group);
  if (known == nullptr || check_duty(self->state, service::writing)) return;
  auto observed = known->observed;
  add_skipped(observed.skipped, news.ranges);
  if (observed != known->observed) store_observed(self, news.group, observed);
}

} // namespace cafmq::front_door
