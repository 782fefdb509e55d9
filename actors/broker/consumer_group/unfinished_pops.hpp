#pragma once

#include <optional>
#include <set>
#include <vector>

#include "actors/broker/shared/finished_pops.hpp"
#include "actors/rules/published_queue.hpp"
#include "messages/group_progress.hpp"
#include "messages/group_settings.hpp"

namespace cafmq {

/// What is left of a queue. `saved`: its progress as a `popped_queue` or a `lite_queue` stores it.
/// nullopt: there is none, or the group was reset to an offset before it.
std::optional<unfinished_pops> unfinished_pops_in(std::vector<pop_progress> saved,
                                                  queue_offset committed,
                                                  const std::set<queue_offset>& finished_early,
                                                  wall_time_ms now);

/// For the pulls that go on at `committed`, after a `popped_queue`. Null: all messages from there
/// on are unfinished, or the group was moved back.
std::shared_ptr<const finished_pops::entry> finished_behind(const pop_progress& saved,
                                                            queue_offset committed);

/// What is finished from the stored offset on, in ascending order. `left`: by `unfinished_pops_in`,
/// for the same `saved` and `finished_early`.
std::vector<finished_range> finished_ranges_in(const unfinished_pops& left,
                                               const std::vector<pop_progress>& saved,
                                               queue_offset stored,
                                               const std::set<queue_offset>& finished_early);

} // namespace cafmq
