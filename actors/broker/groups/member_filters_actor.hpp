#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "actors/broker/groups/group_catalog_actor.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// From the broker to itself: store the filters of the group's last member.
struct filters_due {
  group_name group;
};

/// Stores what the members of each group select, for the lag and for the next master.
class member_filters {
public:
  using storer = std::function<void(const group_name&, const observed_consumers&)>;

  member_filters(const broker_context& broker, const group_catalog& catalog, storer store,
                 group_listener on_listed)
      : broker_(broker), catalog_(catalog), store_(std::move(store)),
        on_listed_(std::move(on_listed)) {}

  /// A consumer has sent its subscriptions. `is_compared`: the group's actor stores selections if
  /// they differ from those of another member.
  void note(const group_name& group, const observed_consumers& stored,
            const std::vector<subscription>& wanted, bool is_compared);
  void save_selections(const store_selections& request, const observed_consumers& stored);
  void save(const group_name& group);
  /// The filters of the group's last member, or else `stored`.
  const std::vector<subscription>& of(const group_name& group,
                                      const std::vector<subscription>& stored) const;
  void forget(const group_name& group) { entries_.erase(group); }
  void clear() { entries_.clear(); }

private:
  struct filter_entry {
    std::optional<caf::actor_clock::time_point> stored_at{};
    std::optional<std::vector<subscription>> unsaved{}; ///< until `filters_due`
  };

  const broker_context& broker_;
  const group_catalog& catalog_;
  storer store_;
  group_listener on_listed_;
  std::map<group_name, filter_entry> entries_;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::filters_due)
