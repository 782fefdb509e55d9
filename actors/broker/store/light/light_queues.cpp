#include "actors/broker/store/light/light_queues.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "actors/broker/store/binary_search.hpp"
#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/log/record_verification.hpp"
#include "actors/support/log.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/properties.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace {

/// A start reads at most about this much of the log again.
constexpr std::int64_t light_marker_distance = std::int64_t{16} * 1024 * 1024;
constexpr std::size_t light_unwritten_max = 1'024;
/// Of one round of retention, in search of the first entry whose record is retained.
constexpr std::int64_t light_search_steps_max = 2'000;

std::int64_t light_entries_per_file(const store_config& config) {
  return std::clamp<std::int64_t>(config.mapped_file_size_commit_log / 1'024, 16, 1 << 20);
}

queue_offset records_fitting_before(log_position position) {
  return {position.value / std::int64_t{record_fixed_bytes_v1}};
}

log_position first_retained_from(const retained_set& retained, log_position from) {
  const auto& files = retained.files();
  const auto is_before = [from](const auto& file) { return file->end() <= from; };
  for (auto file = std::ranges::partition_point(files, is_before); file != files.end(); ++file)
    if (const auto rank = (*file)->rank_of(from); rank < (*file)->count())
      return (*file)->in_log_order(rank).unit.position;
  return {INT64_MAX};
}

light_entry light_marker_of(const record_view& record) {
  return {.position = record.position,
          .size = record.size,
          .stored = static_cast<std::uint32_t>(record.store_timestamp)};
}

/// Earlier releases stored both properties as their sender wrote them.
std::vector<light_entry> light_entries_of(const record_view& record) {
  std::vector<light_entry> entries;
  const auto names = light_list(find_property(record.properties, light_names_property));
  if (names.empty() || !feeds_light_queues(record.topic)) return entries;
  const auto offsets = light_list(find_property(record.properties, light_offsets_property));
  if (offsets.size() != names.size()) return entries;
  auto entry = light_marker_of(record);
  entry.tag = static_cast<std::int32_t>(tags_code(record.properties));
  for (std::size_t i = 0; i < names.size(); ++i) {
    entry.offset = no_offset;
    std::from_chars(offsets[i].data(), offsets[i].data() + offsets[i].size(), entry.offset.value);
    if (!is_light_name(names[i]) || entry.offset.value < 0
        || entry.offset > records_fitting_before(record.position))
      continue;
    entry.key = light_key_of(names[i]);
    if (std::ranges::count(entries, entry.key, &light_entry::key) == 0) entries.push_back(entry);
  }
  return entries;
}

/// With `keeps_size`, leading zeros fill the placeholder. Error: message_illegal.
caf::expected<std::string> with_light_offsets(std::string_view properties, std::string offsets,
                                              bool keeps_size) {
  auto result = properties_without(
    properties, [](std::string_view name) { return name == light_offsets_property; });
  const auto size = result.size() + property_size(light_offsets_property, offsets);
  if (keeps_size && size > properties.size())
    return make_error(
      errc::message_illegal,
      "this client must send each message for light queues in a request of its own");
  if (keeps_size) offsets.insert(0, properties.size() - size, '0');
  if (!offsets.empty() && size <= properties_bytes_max)
    append_property(result, light_offsets_property, offsets);
  return result;
}

} // namespace

light_queues::light_queues(const store_contents& contents)
    : contents_(contents),
      index_(contents.directory, light_entries_per_file(contents.opened_with)) {}

queue_offset light_queues::first_offset() const {
  return records_fitting_before(contents_.log.read_begin());
}

// -- offsets --------------------------------------------------------------------------------------

/// nullopt: the queue is new, and there are too many.
std::optional<queue_offset> light_queues::take_offset(const light_key& key, std::int64_t queues_max,
                                                      reservations& own) {
  auto offset = first_offset();
  if (own.next.contains(key)) {
    offset = own.next.at(key);
  } else if (reserved_.next.contains(key)) {
    offset = reserved_.next.at(key);
  } else if (const auto head = index_.find(key)) {
    offset = head->next;
  } else {
    const auto room = queues_max - reserved_.new_queues - own.new_queues;
    if (index_.queue_count() >= room && forgotten_until_ != begin()) {
      forgotten_until_ = begin();
      index_.forget_expired(forgotten_until_);
    }
    if (index_.queue_count() >= room) return std::nullopt;
    ++own.new_queues;
  }
  own.next[key] = offset + 1;
  return offset;
}

/// A message that has waited was within the limit when it was sent, and cannot be refused any more.
caf::expected<std::string> light_queues::offsets_for(std::string_view names, bool was_accepted,
                                                     reservations& own) {
  const std::int64_t limit = contents_.config.max_lmq_consume_queue_num;
  std::map<std::string_view, std::string> offsets;
  std::string list;
  for (const auto name : light_list(names)) {
    const auto [known, is_new] = offsets.try_emplace(name);
    if (is_new && is_light_name(name)) {
      if (const auto offset =
            take_offset(light_key_of(name), was_accepted ? INT64_MAX : limit, own))
        known->second = std::to_string(offset->value);
      else
        return make_error(
          errc::message_illegal,
          "the message names a new light queue, but the broker has reached its limit of "
            + std::to_string(limit) + " (maxLmqConsumeQueueNum)");
    }
    list.append(known->second).push_back(',');
  }
  list.pop_back();
  return list;
}

caf::expected<byte_block> light_queues::number(const local_send& batch) {
  if (batch.drafts.view().find(light_names_property) == std::string_view::npos) return batch.drafts;
  const bool is_delivery = feeds_light_queues(batch.topic.value);
  if (batch.was_accepted ? !is_delivery : !contents_.opened_with.enable_lmq) return batch.drafts;
  reservations own;
  byte_block::bytes drafts;
  for (auto rest = batch.drafts.span(); !rest.empty();) {
    const auto record = check_record(rest).record;
    const auto bytes = rest.first(static_cast<std::size_t>(record.size));
    rest = rest.subspan(bytes.size());
    const auto names = find_property(record.properties, light_names_property);
    if (!names_light_queue(names)) {
      append_bytes(drafts, bytes);
      continue;
    }
    if (!batch.was_accepted)
      if (auto why = check_light_names(record.topic, record.properties)) return why;
    auto offsets = offsets_for(names, batch.was_accepted, own);
    if (!offsets) return offsets.error();
    if (!is_delivery) continue;
    const auto properties = with_light_offsets(record.properties, std::move(*offsets),
                                               batch.count > 1 && !batch.was_accepted);
    if (!properties) return properties.error();
    encode_copy(drafts, record, record.topic, *properties);
  }
  if (!is_delivery) return batch.drafts;
  return byte_block{std::move(drafts)};
}

// -- bursts ---------------------------------------------------------------------------------------

void light_queues::reserve(const light_entry& entry) {
  if (reserved_.next.insert_or_assign(entry.key, entry.offset + 1).second
      && !index_.find(entry.key))
    ++reserved_.new_queues;
}

void light_queues::stage(const record_view& record) {
  last_staged_ = light_marker_of(record);
  for (const auto& entry : light_entries_of(record))
    reserve(staged_.emplace_back(entry));
}

void light_queues::unstage(log_position position) {
  last_staged_.reset();
  if (std::erase_if(staged_, [=](const auto& one) { return one.position >= position; }) == 0)
    return;
  reserved_ = {};
  for (const auto& entry : staged_)
    reserve(entry);
}

void light_queues::append(const light_entry& entry) {
  index_.append(entry);
  end_ = std::max(end_, entry.position + entry.size);
  is_write_due_ |= index_.unwritten() >= light_unwritten_max;
}

void light_queues::mark(const light_entry& last_record) {
  if (last_record.position - marked_
      < std::min(light_marker_distance, contents_.log.segment_bytes() / 2))
    return;
  append(last_record);
  marked_ = last_record.position;
  is_write_due_ = true;
}

bool light_queues::enter() {
  const auto entries = std::exchange(staged_, {});
  for (const auto& entry : entries)
    append(entry);
  if (const auto last = std::exchange(last_staged_, {})) mark(*last);
  reserved_ = {};
  return !entries.empty();
}

caf::expected<void> light_queues::write_if_due() {
  if (!is_write_due_) return caf::unit;
  auto written = index_.write_out();
  is_write_due_ = !written;
  return written;
}

// -- following the log ----------------------------------------------------------------------------

/// A broker without enableLmq, or another program, may have changed the log.
bool light_queues::matches_log() const {
  const auto first = index_.at(index_.begin()), last = index_.at(index_.end() - 1);
  if (!first || !last || first->position + first->size > contents_.log.begin()) return false;
  const auto found = light_marker_of(check_record(contents_.log.written(last->position)).record);
  return contents_.damage.covers(last->position)
         || (found.position == last->position && found.size == last->size
             && found.stored == last->stored);
}

caf::expected<void> light_queues::open(log_position log_end) {
  end_ = log_end;
  const auto last =
    index_.load(log_end) && matches_log() ? index_.at(index_.end() - 1) : std::nullopt;
  // The last record may have more entries.
  auto done = reindex(last ? last->position : log_position{});
  skip_expired(INT64_MAX);
  return done;
}

/// An index of the retained records before `from`.
caf::expected<void> light_queues::start_index(log_position from) {
  if (auto cleared = index_.clear(); !cleared) return cleared;
  retained_from_ = 0;
  index_.append({});
  is_write_due_ = true; // its file tells a later start that messages may wait for light queues
  marked_ = from;
  const auto retained = contents_.sealed.retained.snapshot();
  bool can_write = true;
  for (const auto& file : retained->files()) {
    for (std::int64_t rank = 0; rank < file->count(); ++rank) {
      const auto one = file->in_log_order(rank);
      const auto checked = check_record(one.bytes, body_check::header);
      if (one.unit.position >= from || !is_record_at(checked, one.unit.position)) continue;
      for (const auto& entry : light_entries_of(checked.record))
        append(entry);
      can_write = can_write && write_if_due(); // the next burst reports a failure
    }
    file->release();
  }
  return caf::unit;
}

/// Alternates between the index and the retained files, until both have the same position.
void light_queues::skip_expired(std::int64_t steps_max) {
  const auto retained = contents_.sealed.retained.snapshot();
  const auto log_begin = contents_.log.begin();
  log_position from{retained_from_.load()};
  for (std::int64_t step = 0; step < steps_max && from < log_begin; ++step) {
    const auto record = std::min(first_retained_from(*retained, from), log_begin);
    const auto is_later = [&](std::int64_t number) {
      const auto entry = index_.at(number);
      return !entry || entry->position >= record;
    };
    auto number = first_wanted(index_.begin(), index_.end(), is_later);
    auto entry = index_.at(number);
    while (entry && entry->is_marker() && entry->position < log_begin)
      entry = index_.at(++number);
    if (index_.is_corrupt()) return;
    from = entry ? std::min(entry->position, log_begin) : log_begin;
    if (from == record) break;
  }
  retained_from_ = from.value;
}

/// Replaces the entries from `from` on by what the log has up to `end_`.
caf::expected<void> light_queues::reindex(log_position from) {
  const std::unique_lock lock{rewriting_};
  const auto& log = contents_.log;
  if (from > log.begin())
    if (auto done = index_.truncate(from); !done) return done;
  if (from <= log.begin() || index_.is_corrupt()) {
    from = log.begin();
    if (auto done = start_index(from); !done) return done;
  }
  marked_ = from;
  const readable_log source{[&](log_position at) { return log.written(at); }, log.begin(),
                            log.capacity(), log.segment_bytes()};
  for (bool can_write = true; from < end_;) {
    const auto checked = check_record(log.written(from), body_check::header);
    if (is_record_at(checked, from)) {
      for (const auto& entry : light_entries_of(checked.record))
        append(entry);
      mark(light_marker_of(checked.record));
      can_write = can_write && write_if_due(); // the next burst reports a failure
      from = from + checked.size;
    } else if (checked.kind == record_kind::blank) {
      from = source.next_segment(from);
    } else {
      const log_gap gap{from, log_behind(source, from).value_or(end_)};
      contents_.damage.add(gap); // its repair adds the entries
      from = gap.end;
    }
  }
  return caf::unit;
}

caf::expected<void> light_queues::truncate(log_position log_end) {
  end_ = log_end;
  return reindex(log_end);
}

caf::expected<void> light_queues::begin_at(log_position log_begin) {
  const std::unique_lock lock{rewriting_};
  end_ = log_begin;
  return start_index(log_begin);
}

caf::expected<void> light_queues::expire() {
  skip_expired(light_search_steps_max);
  if (!index_.is_corrupt()) return index_.expire(begin());
  log::warn("store-file-restored",
            "the index of the light queues was corrupt, and is rebuilt from the log");
  return reindex({});
}

/// A new replica gets them in order, and before its log.
caf::expected<void> light_queues::add_retained(std::span<const std::uint8_t> records) {
  const auto last = index_.at(index_.end() - 1);
  const auto first = check_record(records).record.position;
  if (!last || (last->size > 0 && last->position >= first)) return restore(records);
  retained_from_ = std::min(retained_from_.load(), first.value);
  for_each_record(records, [&](const record_view& record) {
    for (const auto& entry : light_entries_of(record))
      append(entry);
  });
  return write_if_due();
}

caf::expected<void> light_queues::restore(std::span<const std::uint8_t> records) {
  std::optional<log_position> first_missing;
  for_each_record(records, [&](const record_view& record) {
    end_ = std::max(end_, record.position + record.size);
    for (const auto& entry : light_entries_of(record)) {
      const auto known =
        index_.oldest(index_.find(entry.key).value_or(light_head{}),
                      [&](const light_entry& one) { return one.position >= entry.position; });
      if (!first_missing && (!known || known->position != entry.position))
        first_missing = entry.position;
    }
  });
  return first_missing ? reindex(*first_missing) : caf::expected<void>{caf::unit};
}

} // namespace cafmq
