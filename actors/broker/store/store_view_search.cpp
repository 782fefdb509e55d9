#include <algorithm>
#include <limits>

#include "actors/broker/store/binary_search.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/latest_values.hpp"
#include "actors/broker/store/light/light_reader.hpp"
#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/pull_reading.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/topic_expiry.hpp"
#include "actors/broker/store/store_clock.hpp"
#include "actors/broker/store/store_view.hpp"
#include "actors/broker/store/tier/tier_reading.hpp"
#include "messages/admin.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record_checksum.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq {

namespace {

bool is_before_time(wall_time_ms stored, const search_offset& request) {
  return request.boundary == time_boundary::lower ? stored < request.timestamp
                                                  : stored <= request.timestamp;
}

/// The first local offset of `low`..`high` whose store time is not before the request's.
///
/// Store times grow with the offsets, but for messages that were stored while the clock was far
/// ahead. These count as stored just before the next that has a sound time.
queue_offset search_locally(const store_contents& contents, const search_offset& request,
                            queue_offset low, queue_offset high) {
  const auto known = contents.newest_time.load(std::memory_order_relaxed);
  const auto newest = known != 0 ? known : std::numeric_limits<wall_time_ms>::max() / 2;
  // A damaged message has no time: that of the next one counts.
  const auto time_of = [&](queue_offset offset) {
    return first_store_time(contents, {request.topic, request.queue}, offset);
  };
  const auto is_sound = [=](wall_time_ms stored) { return stored <= newest + store_time_lead_max; };
  if (is_before_time(newest, request)) return high;
  while (low < high) {
    const auto middle = low + (high - low) / 2;
    auto sound = middle;
    auto stored = time_of(sound);
    if (!is_sound(stored)) {
      sound =
        first_wanted(middle + 1, high, [&](auto offset) { return is_sound(time_of(offset)); });
      if (sound < high) stored = time_of(sound);
    }
    if (sound < high && is_before_time(stored, request))
      low = sound + 1;
    else
      high = middle;
  }
  return low;
}

caf::expected<queue_offset> search_queue(const store_contents& contents,
                                         const search_offset& request, tier_access* tier) {
  if (const auto light = light_reader::of(contents, request.topic))
    return light->search(request.timestamp, request.boundary);
  const auto queue = contents.queues.find(request.topic.value, request.queue);
  if (!queue) return queue_offset{};
  const auto min = first_kept(*queue), max = queue->units.shown_max();
  // Segments are deleted before their units expire.
  const auto in_log = queue->units.first_at_or_behind(contents.log.read_begin());
  // A first message that is retained because it is unread counts as one in the log.
  if (request.timestamp == earliest_local_time && min.value == 0 && !contents.has_tier()
      && !queue->is_compacted)
    return min;
  if (request.timestamp == earliest_local_time)
    return std::min(std::max({min, queue->units.min(), in_log ? *in_log : min}), max);
  auto found = search_locally(contents, request, min, max);
  // Else a message in the log is older, and so is all of the tier before it.
  if (const auto log_min = std::max(queue->units.min(), in_log ? *in_log : queue_offset{});
      tier != nullptr && found <= log_min && log_min.value > 0) {
    if (contents.sealed.may_have_unlisted(*queue)) return catalog_incomplete();
    if (const auto [catalog, uploaded] = contents.sealed.uploaded(*queue);
        uploaded != nullptr && min < log_min) {
      const auto there = tier_reader{*catalog, tier}.search(
        *uploaded, [&](wall_time_ms stored) { return is_before_time(stored, request); });
      if (!there) return there.error();
      if (*there == uploaded->first)
        found = std::min(found, *there);
      else
        found = *there == uploaded->end ? std::max(found, *there) : *there;
      found = std::max(min, std::min(found, max));
    }
  }
  return request.boundary == time_boundary::lower || found == min ? found : found + -1;
}

/// The tier still has records that have expired, or whose topic was just deleted.
bool is_readable_in_tier(const store_contents& contents, const byte_block& bytes) {
  const auto record = check_record(bytes.span()).record;
  const auto queue = contents.queues.find(record.topic, record.queue);
  return queue && queue->tier_first >= 0 && record.offset.value >= queue->first_readable;
}

std::int32_t key_hash(const topic_name& topic, std::string_view key) {
  return index_hash(java_hash(key, java_hash("#", java_hash(topic.value))));
}

caf::error corrupt_message(log_position position) {
  return make_error(errc::message_damaged, "the disk has corrupted the message at log position "
                                             + std::to_string(position.value));
}

/// `view_message` for a position from the key index, which may also be called corrupt. The entry is
/// believed if the bytes there have the magic or the position of a record.
caf::expected<found_messages> view_indexed(const store_view& view, const store_contents& contents,
                                           log_position position) {
  auto found = view.view_message(position);
  if (found || code_of(found.error()) != errc::message_not_found || position.value < 0
      || position.value >= contents.log_end.load(std::memory_order_acquire))
    return found;
  const auto stored = read_bytes(contents, position);
  if (stored.bytes.size() < record_fixed_bytes_v1
      || check_record(stored.bytes, body_check::header).kind == record_kind::valid)
    return found;
  const auto magic = load_big_endian<std::int32_t>(stored.bytes.data() + record_at::magic);
  if (magic != record_magic_v1 && magic != record_magic_v2
      && load_big_endian<std::int64_t>(stored.bytes.data() + record_at::position) != position.value)
    return found;
  return corrupt_message(position);
}

struct key_candidates {
  std::vector<log_position> positions;
  bool is_all = false; ///< no older one is in the log
};

/// A key of several words is indexed by each of them. Returns the newest positions of the word that
/// has the fewest among the first `steps` entries of its chain.
caf::expected<key_candidates> rarest_word(const store_contents& contents,
                                          const std::vector<std::int32_t>& hashes,
                                          std::int64_t steps) {
  const auto begin = contents.log.read_begin();
  const auto rank = [](const key_candidates& one) {
    return std::pair{!one.is_all, one.positions.size()};
  };
  std::optional<key_candidates> best;
  for (const auto hash : hashes) {
    const index_query query{hash, 0, INT64_MAX, SIZE_MAX, steps};
    auto positions = contents.index.find(query);
    if (!positions) return positions.error();
    std::erase_if(*positions, [=](log_position one) { return one < begin; });
    key_candidates found{std::move(*positions), query.steps_left >= 0};
    if (!best || rank(found) < rank(*best)) best = std::move(found);
  }
  return *best;
}

/// The newest message whose whole KEYS property is the key; none if there is no such message.
caf::expected<found_messages>
find_latest(const store_contents& contents, const query_messages& query,
            const std::function<caf::expected<found_messages>(log_position)>& read) {
  constexpr std::size_t words_max = 16;
  if (!contents.opened_with.message_index_enable)
    return make_error(errc::not_supported, "a read by key needs store.messageIndexEnable");
  std::vector<std::int32_t> hashes;
  for_each_key(query.key, [&](std::string_view word) {
    if (hashes.size() < words_max) hashes.push_back(key_hash(query.topic, word));
  });
  if (hashes.empty()) return found_messages{};
  const auto deletions = contents.deletions.shared();
  const auto newest_of =
    [&](const std::vector<log_position>& positions) -> caf::expected<found_messages> {
    for (auto i = positions.rbegin();
         i != positions.rend() && !deletions.covers(query.topic.value, *i); ++i) {
      auto one = read(*i);
      if (!one && code_of(one.error()) == errc::message_damaged) return one; // not an older value
      const auto record = one ? check_record(one->records.span()).record : record_view{};
      if (record.topic == query.topic.value
          && find_property(record.properties, property::keys) == query.key
          && record.store_timestamp >= query.begin && record.store_timestamp <= query.end)
        return one;
    }
    return found_messages{};
  };
  for (std::int64_t steps = 16;; steps *= 16) {
    const auto rarest = rarest_word(contents, hashes, steps);
    if (!rarest) return rarest.error();
    if (auto found = newest_of(rarest->positions); !found || found->count > 0) return found;
    if (rarest->is_all) break;
    if (steps >= index_query{}.steps_left) return too_long_search();
  }
  const auto retained = contents.sealed.retained.snapshot();
  const auto retained_count = [&](std::int32_t hash) {
    std::int64_t count = 0;
    for (const auto& file : retained->files())
      count += file->count_keys(hash);
    return count;
  };
  return newest_of(retained->find(std::ranges::min(hashes, {}, retained_count)));
}

/// As `view_message`, but also a message that waits for replicas.
caf::expected<found_messages> read_written(const store_contents& contents, log_position position) {
  const auto reading = read_bytes(contents, position);
  const auto checked = check_record(reading.bytes);
  const bool is_there = is_record_at(checked, position);
  if (contents.damage.covers(position)
      || (is_there && check_record(reading.bytes, body_check::crc).kind != record_kind::valid))
    return corrupt_message(position);
  if (!is_there) return found_messages{};
  const auto bytes = reading.bytes.first(static_cast<std::size_t>(checked.size));
  return found_messages{1, byte_block{{bytes.begin(), bytes.end()}}};
}

/// Adds the newest to `positions`, which are ascending. Older files are not searched.
void add_retained_matches(const store_contents& contents, const query_messages& query,
                          std::int32_t hash, std::size_t count_max,
                          std::vector<log_position>& positions) {
  const auto retained = contents.sealed.retained.snapshot();
  const auto& files = retained->files();
  for (auto file = files.rbegin(); file != files.rend() && positions.size() < count_max; ++file) {
    std::vector<log_position> found;
    (*file)->find(hash, found);
    for (auto one = found.rbegin(); one != found.rend() && positions.size() < count_max; ++one) {
      const auto place = std::ranges::lower_bound(positions, *one);
      const auto stored = read_record(contents, *one);
      if ((place == positions.end() || *place != *one) && stored
          && stored->record.store_timestamp >= query.begin
          && stored->record.store_timestamp <= query.end)
        positions.insert(place, *one);
    }
  }
}

struct page_positions {
  std::vector<log_position> ascending;
  log_position next; ///< none from here on is left out
};

/// The newest `count_max` entries of a page, in the index and in the retained files.
caf::expected<page_positions> positions_of_page(const store_contents& contents,
                                                const query_messages& query,
                                                std::size_t count_max) {
  const auto before = query.page->before, log_begin = contents.log.read_begin();
  index_query wanted{key_hash(query.topic, query.key), query.begin, query.end, count_max};
  wanted.before = before;
  page_positions page;
  auto& found = page.ascending;
  if (before > log_begin) {
    auto indexed = contents.index.find(wanted);
    if (!indexed) return indexed.error();
    found = std::move(*indexed);
    if (wanted.steps_left < 0) page.next = wanted.stopped_at + 1;
    if (page.next >= before) return too_long_search();
    if (wanted.is_full || found.size() == count_max) page.next = found.front();
    if (page.next < log_begin) page.next = {};
    std::erase_if(found, [=](log_position one) { return one < log_begin; });
  }
  const auto retained = contents.sealed.retained.snapshot();
  if (page.next.value == 0)
    for (const auto& file : retained->files())
      file->find(wanted.hash, found);
  std::erase_if(found, [&](log_position one) { return one >= before || one < page.next; });
  std::ranges::sort(found);
  found.erase(std::unique(found.begin(), found.end()), found.end());
  if (found.size() > count_max) {
    found.erase(found.begin(), found.end() - static_cast<std::ptrdiff_t>(count_max));
    page.next = found.front();
  }
  return page;
}

caf::expected<key_page> local_page(const store_view& view, const store_contents& contents,
                                   const query_messages& query) {
  constexpr std::int32_t skips_max = 1 << 16;
  if (query.skips > 0) {
    const auto count = static_cast<std::size_t>(std::min(query.skips, skips_max));
    const auto skipped = positions_of_page(contents, query, count);
    if (!skipped) return skipped.error();
    if (skipped->next.value > 0) return key_page{.next = skipped->next};
  }
  const auto found =
    positions_of_page(contents, query, static_cast<std::size_t>(std::max(query.count_max, 1)));
  if (!found) return found.error();
  key_page page{.next = found->next};
  std::size_t bytes = 0;
  for (auto at = found->ascending.rbegin(); at != found->ascending.rend(); ++at) {
    if (const auto one = view.view_message(*at))
      bytes += (page.records[*at] = one->records).size();
    else if (code_of(one.error()) == errc::message_damaged)
      page.lacks_corrupt = true;
    else if (code_of(one.error()) != errc::message_not_found)
      return one.error();
    if (bytes < key_page::bytes_max) continue;
    page.next = *at;
    break;
  }
  return page;
}

/// A page has messages of the log or of the tier, so that an outage of the tier hides no others.
caf::expected<key_page> read_key_page(const store_view& view, const store_contents& contents,
                                      const query_messages& query, tier_access* tier) {
  if (!contents.opened_with.message_index_enable)
    return make_error(errc::not_supported, "a search by key needs store.messageIndexEnable");
  auto page = local_page(view, contents, query);
  const auto log_begin = contents.log.read_begin(); // afterwards, because segments go meanwhile
  const auto catalog = contents.sealed.tier.catalog();
  if (!page || page->next > log_begin || tier == nullptr || query.skips_tier
      || !may_be_tiered(query.topic)
      || (catalog->queues.empty() && !contents.sealed.tier.is_incomplete))
    return page;
  tier->has_local_result = true; // the caller can list the other pages if this one fails in time
  caf::expected<key_page> older{key_page{.next = log_begin}};
  if (query.page->before <= log_begin)
    older = contents.sealed.tier.is_incomplete
              ? catalog_incomplete()
              : tier_reader{*catalog, tier}.find_page(query, key_hash(query.topic, query.key));
  if (!older) return older;
  for (const auto& one : older->records)
    if (is_readable_in_tier(contents, one.second)) page->records.insert(one);
  page->next = std::max(page->next, older->next);
  page->records.erase(page->records.begin(), page->records.lower_bound(page->next));
  page->lacks_corrupt |= older->lacks_corrupt;
  return page;
}

found_messages response_of(const key_page& page, const key_cursor& asked) {
  byte_block::bytes bytes;
  key_cursor next{page.next, asked.stored_max};
  for (const auto& [position, record] : page.records) {
    bytes.insert(bytes.end(), record.data(), record.data() + record.size());
    next.stored_max = std::min(next.stored_max, check_record(record.span()).record.store_timestamp);
  }
  return {static_cast<std::int32_t>(page.records.size()), without_checksums(std::move(bytes)),
          page.next.value > 0 ? std::optional{next} : std::nullopt, page.lacks_corrupt};
}

} // namespace

caf::expected<new_key_copies> without_outdated_copies(const store_contents& contents,
                                                      const local_send& copies) {
  new_key_copies result{copies, {}};
  auto& batch = result.batch;
  batch.count = 0;
  batch.is_key_copy = batch.repeated = false;
  byte_block::bytes drafts;
  for (auto rest = copies.drafts.span(); !rest.empty();) {
    const auto copy = check_record(rest);
    if (copy.kind != record_kind::valid)
      return make_error(errc::message_illegal, "a batch of copies is malformed");
    const auto bytes = rest.first(static_cast<std::size_t>(copy.size));
    rest = rest.subspan(bytes.size());
    const auto latest = find_latest(
      contents, {copies.topic, std::string{find_property(copy.record.properties, property::keys)}},
      [&](log_position at) { return read_written(contents, at); });
    if (!latest) return latest.error();
    if (const auto own = check_record(latest->records.span()).record;
        latest->count > 0 && origin_of(own) >= origin_of(copy.record)) {
      result.receipt = {send_status::send_ok, own.offset, own.position, own.store_timestamp};
      continue;
    }
    append_bytes(drafts, bytes);
    ++batch.count;
  }
  batch.drafts = byte_block{std::move(drafts)};
  return result;
}

queue_offset store_view::search(const local_queue& queue, wall_time_ms time,
                                time_boundary boundary) const {
  return *search_queue(*contents_, {queue.topic, queue.id, time, boundary}, nullptr);
}

caf::expected<queue_offset> store_view::search(const search_offset& request,
                                               tier_access& tier) const {
  return search_queue(*contents_, request, &tier);
}

caf::expected<found_messages> store_view::view_message(log_position position,
                                                       tier_access* tier) const {
  auto missing = make_error(errc::message_not_found,
                            "no message begins at log position " + std::to_string(position.value));
  if (position.value < 0 || position.value >= contents_->log_end.load(std::memory_order_acquire))
    return missing;
  const auto damaged = corrupt_message(position);
  if (contents_->damage.covers(position)) return damaged;
  auto reading = read_bytes(*contents_, position);
  if (reading.bytes.empty() && tier != nullptr) {
    if (contents_->sealed.tier.is_incomplete) return catalog_incomplete();
    const auto catalog = contents_->sealed.tier.catalog();
    const auto record = tier_reader{*catalog, tier}.at(position);
    if (!record) return record.error();
    if (is_readable_in_tier(*contents_, *record))
      return found_messages{1,
                            without_checksums({record->data(), record->data() + record->size()})};
  }
  const auto checked = check_record(reading.bytes);
  if (!is_record_at(checked, position)) return missing;
  const auto indexed = is_indexed(*contents_, checked.record);
  if (!indexed) return indexed.error();
  if (!*indexed) return missing;
  if (check_record(reading.bytes, body_check::crc).kind != record_kind::valid) {
    note_damage(*contents_, {position, position + checked.size});
    return damaged;
  }
  if (checked.record.topic == metadata_topic) return missing;
  if (checked.record.born_timestamp == lost_born_time) return damaged;
  if (const auto queue = contents_->queues.find(checked.record.topic, checked.record.queue);
      queue && checked.record.offset < queue->first_unexpired())
    return missing;
  auto bytes = reading.bytes.first(static_cast<std::size_t>(checked.size));
  return found_messages{1, without_checksums({bytes.begin(), bytes.end()})};
}

caf::expected<found_messages> store_view::query(const query_messages& query,
                                                tier_access* tier) const {
  if (query.page) {
    const auto page = read_key_page(*this, *contents_, query, tier);
    if (!page) return page.error();
    return response_of(*page, *query.page);
  }
  if (query.wants_latest)
    if (auto latest =
          find_latest(*contents_, query,
                      [this](log_position at) { return view_indexed(*this, *contents_, at); });
        !latest || latest->count > 0)
      return latest;
  const auto hash = key_hash(query.topic, query.key);
  auto count_max = std::clamp(query.count_max, 1, contents_->opened_with.max_msgs_num_batch);
  auto positions =
    contents_->index.find(hash, query.begin, query.end, static_cast<std::size_t>(count_max));
  if (!positions) return positions.error();
  add_retained_matches(*contents_, query, hash, static_cast<std::size_t>(count_max), *positions);
  std::map<log_position, byte_block> found;
  std::size_t size = 0;
  caf::error corrupt;
  for (auto i = positions->rbegin(); i != positions->rend() && size < key_query_bytes_max; ++i) {
    if (const auto one = view_message(*i))
      size += (found[*i] = one->records).size();
    else if (code_of(one.error()) == errc::message_damaged) // else its segment has gone
      corrupt = one.error();
  }
  auto bounded = query;
  bounded.count_max = count_max;
  if (tier != nullptr && !query.skips_tier && !query.wants_latest && may_be_tiered(query.topic)
      && !is_search_complete(found, bounded)) {
    const auto catalog = contents_->sealed.tier.catalog();
    tier->has_local_result = !found.empty();
    const auto older =
      contents_->sealed.tier.is_incomplete
        ? catalog_incomplete()
        : tier_reader{*catalog, tier}.find(bounded, hash, contents_->log.read_begin());
    // What is on the disk stays readable. The failure is the store's problem meanwhile.
    if (!older && (found.empty() || code_of(older.error()) != errc::service_not_available))
      return older.error();
    if (older)
      for (const auto& one : *older)
        if (is_readable_in_tier(*contents_, one.second)) found.insert(one);
  }
  if (found.empty() && corrupt && may_be_tiered(query.topic)) return corrupt;
  std::vector<byte_block> newest_first;
  size = 0;
  for (auto i = found.rbegin();
       i != found.rend() && size < key_query_bytes_max && std::ssize(newest_first) < count_max; ++i)
    size += newest_first.emplace_back(i->second).size();
  byte_block::bytes bytes;
  bytes.reserve(size);
  for (auto i = newest_first.rbegin(); i != newest_first.rend(); ++i)
    bytes.insert(bytes.end(), i->data(), i->data() + i->size());
  return found_messages{static_cast<std::int32_t>(newest_first.size()),
                        without_checksums(std::move(bytes))};
}

} // namespace cafmq
