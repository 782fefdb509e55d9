#pragma once

#include <caf/error.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "messages/codec/layout_json.hpp"
#include "messages/topic.hpp"

// The rules of decision 0031.

namespace cafmq {

struct queue_route;

/// It grows with each change of any share.
std::int64_t version_of(const queue_layout& layout);
void merge_layout(queue_layout& into, const queue_layout& other);
/// Gives the share a new revision, unless it has these values.
void set_share(queue_layout& layout, const broker_name& broker, std::int32_t queues,
               bool is_retired);

/// Whether the layout has removed the broker after the time of its `share`.
bool is_removed_in(const queue_layout& layout, const broker_name& broker,
                   const layout_share& share);

/// Equal for a route and a layout that have the same write queues. Never 0. It depends on the
/// order, which in a route is by broker.
std::int64_t fingerprint_of(const std::vector<queue_route>& route);
std::int64_t fingerprint_of(const queue_layout& layout);
/// Its write queues, sorted by broker.
std::vector<queue_route> queues_of(const queue_layout& layout);

/// FIFO, lite, static and deduplicating topics have a layout from their creation on.
bool needs_layout(const topic_config& topic);
/// Any other topic gets one with the first send that names a message group, and keeps it.
bool has_layout(const topic_config& topic);

/// Of a record that was copied from another broker or an earlier topic, only the layout counts.
layout_record layout_record_of(const topic_config& topic, const std::string& broker);
/// Whether the broker has stopped storing by earlier layouts than this one.
bool has_adopted(const layout_record& record, const queue_layout& layout);
/// `ends`: of the broker's queues, behind all sends of the former layout.
void adopt_layout(layout_record& record, queue_layout layout, std::vector<std::int64_t> ends);
/// Pre: `has_adopted`, and not agreed yet.
void agree_on_layout(layout_record& record, std::set<std::string> holders);

/// The barrier behind the broker's messages of all earlier versions. Null: there are none.
const layout_barrier* barrier_before(const layout_record& record, std::int64_t version);

/// Where each barrier lies in a queue, by version. A barrier has no offset for a queue that was
/// removed at its time, and lies at the former barrier there. At offset 0 it would wait for other
/// queues, which wait at the former barrier for this one.
std::map<std::int64_t, queue_offset> barriers_in(const layout_record& record, queue_id queue);

/// Each change leaves a barrier, which is needed while any broker has earlier messages.
enum class barrier_load : std::uint8_t {
  low,
  high,      ///< needless barriers are looked for; there are at least three barriers
  full,      ///< the topic's queues and permissions cannot be changed
  exhausted, ///< brokers cannot come or go either
};
barrier_load barrier_load_of(const layout_record& record);
/// Follows the name of the topic in a sentence.
inline constexpr const char* too_many_barriers =
  "has had too many changes of its queues or brokers; wait until the messages from before the "
  "oldest changes have expired, or shorten its retention";
/// Error: no_permission, if the change needs a barrier for which there is no room.
caf::error check_barrier_room(const topic_config& before, const topic_config& after,
                              const std::string& broker);

} // namespace cafmq
