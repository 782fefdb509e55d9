#include "actors/broker/store/light/light_reader.hpp"

#include <algorithm>

#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/store_view.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/record_checksum.hpp"
#include "messages/filter/property_filter.hpp"

namespace cafmq {

namespace {

/// False: its topic was deleted, or has a shorter retention than the log.
bool is_kept_by_topic(const store_contents& contents, const topic_deletions& deletions,
                      const record_view& record) {
  const auto queue = contents.queues.find(record.topic, record.queue);
  return queue && record.offset >= queue->first_unexpired()
         && !deletions.covers(record.topic, record.position);
}

void append_as_light(byte_block::bytes& to, std::span<const std::uint8_t> record,
                     queue_offset offset) {
  constexpr std::size_t queue_id_at = 12;
  const auto start = to.size();
  append_bytes(to, record);
  store_big_endian(to.data() + start + queue_id_at, std::int32_t{0});
  store_big_endian(to.data() + start + record_at::queue_offset, offset.value);
}

} // namespace

light_reader::light_reader(const store_contents& contents, const topic_name& topic)
    : contents_(contents), index_(contents.light->index()),
      lock_(contents.light->hold()), confirmed_{contents.log_end.load(std::memory_order_acquire)},
      head_(index_.find(light_key_of(topic.value)).value_or(light_head{})) {}

std::optional<light_entry> light_reader::first_from(log_position position) const {
  if (head_.position < position) return std::nullopt;
  return index_.oldest(head_, [=](const light_entry& one) { return one.position >= position; });
}

std::optional<light_entry> light_reader::first_from(queue_offset offset) const {
  return index_.oldest(head_, [=](const light_entry& one) { return one.offset >= offset; });
}

queue_offset light_reader::next() const {
  return head_.last == no_light_entry ? contents_.light->first_offset() : head_.next;
}

/// A first offset that is not confirmed may be another one at the next master.
queue_offset light_reader::shown_max() const {
  const auto hidden = first_from(confirmed_);
  if (!hidden) return head_.next;
  return hidden->previous == no_light_entry ? queue_offset{0} : hidden->offset;
}

queue_offset light_reader::end_before(log_position position) const {
  const auto first = first_from(position);
  return first ? first->offset : next();
}

queue_bounds light_reader::offsets() const {
  queue_bounds result;
  result.max = shown_max();
  result.min = std::min(end_before(contents_.light->begin()), result.max);
  return result;
}

queue_offset light_reader::first_rewritten(std::int64_t epoch) const {
  const auto from = epoch > 0 ? contents_.epochs.rewritten_from(epoch) : std::nullopt;
  return from ? end_before(*from) : next();
}

wall_time_ms light_reader::time_of(const light_entry& entry) const {
  const auto reading = read_bytes(contents_, entry.position);
  const auto checked = check_record(reading.bytes, body_check::header);
  return checked.kind == record_kind::valid ? checked.record.store_timestamp : 0;
}

wall_time_ms light_reader::store_time(queue_offset offset) const {
  const auto entry = first_from(offset);
  return entry && entry->offset == offset ? time_of(*entry) : 0;
}

queue_offset light_reader::search(wall_time_ms time, time_boundary boundary) const {
  const auto bounds = offsets();
  const bool is_lower = boundary == time_boundary::lower;
  const auto later = index_.oldest(head_, [&](const light_entry& one) {
    if (one.offset < bounds.min) return false;
    const auto stored = time_of(one); // 0: corrupt; too early a result skips nothing
    return stored == 0 || stored > time || (is_lower && stored == time);
  });
  const auto found = later ? std::min(later->offset, bounds.max) : bounds.max;
  return is_lower ? found : std::max(found + -1, bounds.min);
}

/// At least one, if there is any from `from` on: offsets can have gaps.
std::vector<light_entry> light_reader::between(queue_offset from, queue_offset end) const {
  std::vector<light_entry> entries;
  for (auto one = first_from(end + -1); one && one->offset >= from; one = index_.at(one->previous))
    entries.push_back(*one);
  std::ranges::reverse(entries);
  return entries;
}

/// From `reply.next` on.
void light_reader::collect(const local_pull& request, const property_filter* condition,
                           pulled_messages& reply) const {
  std::int64_t examined = std::max(request.count_max, 1);
  if (request.filter != message_filter{} || request.selects)
    examined = std::max(examined, contents_.opened_with.max_filter_message_size / queue_unit_bytes);
  const auto deletions = contents_.deletions.shared();
  byte_block::bytes records;
  for (const auto& entry : between(reply.next, std::min(reply.next + examined, reply.max))) {
    if (reply.count > 0
        && (reply.count >= request.count_max
            || std::ssize(records) + entry.size > request.bytes_max))
      break;
    // A record that was corrupt when the index was made has no entry.
    if (entry.offset > reply.next && contents_.damage.any()) reply.damaged.push_back(reply.next);
    reply.next = std::min(entry.offset + 1, reply.max);
    if (entry.offset >= reply.max || !request.filter.accepts(entry.tag)) continue;
    const auto reading = read_bytes(contents_, entry.position);
    if (reading.bytes.empty()) continue; // it has expired
    const auto [kind, size, record] = check_record(reading.bytes, body_check::crc);
    const bool is_intact =
      kind == record_kind::valid && size == entry.size && record.position == entry.position;
    if (!is_intact && is_damaged_record({entry.position, entry.size}, reading.bytes))
      note_damage(contents_, {entry.position, entry.position + entry.size});
    if (!is_intact || record.born_timestamp == lost_born_time
        || contents_.damage.covers(entry.position)) {
      reply.damaged.push_back(entry.offset);
    } else if (is_kept_by_topic(contents_, deletions, record)
               && (condition == nullptr || condition->accepts(record.properties))
               && (!request.selects || (*request.selects)(entry.offset, record.properties))) {
      append_as_light(records, reading.bytes.first(static_cast<std::size_t>(size)), entry.offset);
      ++reply.count;
    }
  }
  reply.status = reply.count > 0 || !reply.damaged.empty() ? pull_status::found
                                                           : pull_status::no_matched_message;
  reply.records = without_checksums(std::move(records));
}

caf::expected<pulled_messages> light_reader::read(const local_pull& request,
                                                  const property_filter* condition) const {
  const auto first = first_from(contents_.light->begin());
  pulled_messages reply;
  reply.max = shown_max();
  reply.min = first ? std::min(first->offset, reply.max) : reply.max;
  reply.history = {0, contents_.epochs.newest()};
  reply.next = request.from;
  // The offsets before the first message of a new queue were never used.
  if (first && first->previous == no_light_entry && request.from.value >= 0)
    reply.next = std::max(request.from, reply.min);
  const auto epoch = request.history.log_epoch;
  if (epoch != 0 && epoch != reply.history.log_epoch && request.from > first_rewritten(epoch)) {
    reply.status = pull_status::history_changed;
    reply.next = first_rewritten(epoch);
  } else if (reply.next < reply.min || reply.next > next()) {
    reply.status = pull_status::offset_illegal;
    reply.next = reply.next < reply.min ? reply.min : reply.max;
  } else if (reply.next < reply.max) {
    collect(request, condition, reply);
  }
  if (index_.is_corrupt())
    return make_error(
      errc::io_error,
      "the index of the light queues is corrupt, and is about to be rebuilt; try again");
  return reply;
}

std::int64_t store_view::light_queue_count() const {
  const auto& light = contents_->light;
  if (!light) return 0;
  const auto lock = light->hold();
  return light->index().count_queues_from(light->begin());
}

std::vector<std::uint64_t> store_view::grown_light_queues(queue_offset from,
                                                          queue_offset to) const {
  std::vector<std::uint64_t> tags;
  if (!contents_->light) return tags;
  const auto lock = contents_->light->hold();
  for (auto number = from.value; number < to.value; ++number)
    if (const auto entry = contents_->light->index().at(number); entry && !entry->is_marker())
      tags.push_back(light_tag(entry->key));
  return tags;
}

} // namespace cafmq
