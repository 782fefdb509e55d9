#include "actors/broker/store/tier/tier_rebuild.hpp"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/range_index.hpp"
#include "actors/broker/store/tier/tier_expiry.hpp"
#include "actors/broker/store/tier/tier_health.hpp"
#include "messages/codec/digest.hpp"
#include "messages/topic_retention.hpp"

namespace cafmq {

namespace {

/// No upload has more.
constexpr std::int64_t upload_objects_max = 1'000'000;

/// The objects of one attempt to upload a range.
struct found_upload {
  tier_range range;
  std::map<std::int64_t, std::int64_t> sizes{}; ///< by number
  bool has_index = false;                       ///< which is written last
  std::map<local_queue, tier_queue> queues{};
};

std::vector<found_upload> uploads_after(const saved_catalog& saved, const object_listing& all) {
  const auto& lineages = saved.catalog.lineages;
  std::map<std::string, found_upload> uploads;
  for (const auto& [name, bytes] : all) {
    const auto lineage = std::ranges::find(lineages, name.substr(0, name.find('/')));
    if (lineage == lineages.end() || (!saved.name.empty() && *lineage != lineages.back())
        || sequence_of_object(name).value_or(0) <= saved.catalog.sequence || bytes == 0
        || bytes > UINT32_MAX)
      continue;
    const auto dash = name.rfind('-');
    auto& one = uploads[name.substr(0, dash)];
    one.range.name = name.substr(0, dash);
    std::int64_t number = -1;
    std::from_chars(name.data() + dash + 1, name.data() + name.size(), number);
    if (name == one.range.index_name())
      one.range.index_bytes = bytes;
    else if (number >= 0 && number < upload_objects_max && name == one.range.object_name(number))
      one.sizes[number] = bytes;
  }
  std::vector<found_upload> result;
  for (auto& [name, one] : uploads)
    if (!one.sizes.empty()) result.push_back(std::move(one));
  return result;
}

/// The first master writes an index again that is missing or corrupt.
caf::expected<void> read_upload(object_store& objects, found_upload& upload, wall_time_ms now,
                                std::vector<std::string>& remarks) {
  auto& range = upload.range;
  const delay_levels delays;
  range_scan scan{range, delays, now};
  range.object_bytes.resize(static_cast<std::size_t>(upload.sizes.rbegin()->first) + 1);
  for (const auto& [number, bytes] : upload.sizes) {
    const auto object = get_object(objects, range.object_name(number), bytes);
    if (!object && !is_object_lost(object.error())) return object.error();
    if (!object) continue;
    if (scan.add(number, object->view()))
      remarks.push_back("object " + range.object_name(number) + " is corrupt");
    range.object_bytes[static_cast<std::size_t>(number)] = bytes;
  }
  const auto& extent = scan.extent();
  std::tie(range.begin, range.end, range.oldest, range.newest) =
    std::tie(extent.begin, extent.end, extent.oldest, extent.newest);
  range.needs_review = true;
  range.table_bytes = frame_header_bytes;
  upload.queues = scan.queues();
  upload.has_index = range.index_bytes > 0;
  if (upload.has_index) {
    const auto index = get_object(objects, range.index_name(), range.index_bytes);
    if (!index && !is_object_lost(index.error())) return index.error();
    if (index) measure_index(range, index->view());
  }
  range.index_bytes = std::max(range.index_bytes, slot_address(range, range.pages).at);
  return caf::unit;
}

/// Of overlapping attempts, a complete one counts, and of these the one that gets furthest.
std::vector<found_upload> without_repetitions(std::vector<found_upload> uploads) {
  std::ranges::sort(uploads, std::greater{}, [](const found_upload& one) {
    return std::tuple{one.has_index, one.range.end, sequence_of_object(one.range.name),
                      one.range.name};
  });
  std::map<log_position, found_upload> by_end;
  for (auto& one : uploads)
    if (const auto next = by_end.upper_bound(one.range.begin);
        !one.queues.empty() && (next == by_end.end() || next->second.range.begin >= one.range.end))
      by_end.emplace(log_position{one.range.end}, std::move(one));
  std::vector<found_upload> result;
  result.reserve(by_end.size());
  for (auto& [end, one] : by_end)
    result.push_back(std::move(one));
  return result;
}

void add_upload(tier_catalog& catalog, found_upload upload) {
  auto& range = upload.range;
  catalog.sequence = std::max(catalog.sequence, sequence_of_object(range.name).value_or(0));
  if (range.begin < catalog.uploaded_until) { // it has replaced a lost upload
    const auto former = std::ranges::upper_bound(catalog.ranges, range.begin, {}, &tier_range::end);
    if (former == catalog.ranges.end() || former->begin > range.begin || former->end < range.end
        || !upload.has_index)
      return;
    std::tie(range.begin, range.end) = std::tie(former->begin, former->end);
    *former = std::move(range);
    return;
  }
  for (auto& [name, found] : upload.queues) {
    found.since = range.begin;
    const auto known = std::ranges::lower_bound(catalog.queues, name, {}, &tier_queue::queue);
    if (known == catalog.queues.end() || known->queue != name) {
      catalog.queues.insert(known, found);
    } else if (found.first < known->end) { // its topic was created again
      *known = found;
    } else {
      if (found.first > known->end) known->gaps.push_back({known->end, found.first});
      std::tie(known->end, known->last) = std::tie(found.end, found.last);
      known->last_time = std::max(known->last_time, found.last_time);
    }
  }
  catalog.uploaded_until = range.end;
  catalog.time = std::max(catalog.time, range.newest);
  catalog.ranges.push_back(std::move(range));
}

void add_topics(metadata_change& snapshot, const std::map<topic_name, std::int32_t>& queue_counts,
                std::vector<std::string>& remarks) {
  const auto has_topics = [](const auto& one) {
    return std::holds_alternative<topic_changes>(one);
  };
  if (std::ranges::none_of(snapshot, has_topics)) snapshot.emplace_back(topic_changes{});
  auto& topics = std::get<topic_changes>(*std::ranges::find_if(snapshot, has_topics)).changed;
  for (const auto& [name, count] : queue_counts) {
    auto known = std::ranges::find(topics, name, &topic_config::topic);
    if (known == topics.end()) {
      known = topics.emplace(topics.end());
      known->topic = name;
      known->read_queues = known->write_queues = count;
      known->attributes[retention_attribute] = retention_value(topic_retention_max);
      remarks.push_back("topic " + name.value
                        + " is in no intact catalog, so it gets the longest retention; set that "
                          "and its queues with cafmq topic update");
    }
    known->read_queues = std::max(known->read_queues, count);
  }
}

/// No progress may count messages that the tier lacks, since new ones get their offsets.
void confine_to_tier(metadata_change& snapshot, const tier_catalog& catalog) {
  std::erase_if(snapshot, [](const metadata_entry& one) {
    return std::holds_alternative<pop_changes>(one) || std::holds_alternative<save_owners>(one);
  });
  for (auto& entry : snapshot)
    if (auto* offsets = std::get_if<save_offsets>(&entry))
      for (auto& one : offsets->positions) {
        const auto* queue = catalog.find(one.queue);
        one.offset = std::min(one.offset, queue == nullptr ? queue_offset{} : queue->end);
      }
}

} // namespace

std::vector<std::string> lineages_in(const object_listing& all) {
  std::set<std::pair<std::int64_t, std::string>> uploads;
  for (const auto& one : all)
    if (const auto folder = one.name.substr(0, one.name.find('/'));
        parse_delete_grant(folder + ":"))
      if (const auto sequence = sequence_of_object(one.name)) uploads.emplace(*sequence, folder);
  std::vector<std::string> lineages;
  for (const auto& [sequence, folder] : uploads)
    if (std::ranges::count(lineages, folder) == 0) lineages.push_back(folder);
  return lineages;
}

caf::expected<std::vector<std::string>> add_later_uploads(object_store& objects,
                                                          saved_catalog& saved, wall_time_ms now) {
  auto snapshot = saved.name.empty() ? metadata_change{} : decode_metadata_change(saved.metadata);
  if (!snapshot)
    return make_error(errc::store_corrupt, "the metadata in " + saved.name + " is corrupt");
  const auto all = list_objects(objects, {});
  if (!all) return all.error();
  std::vector<std::string> remarks;
  auto uploads = uploads_after(saved, *all);
  for (auto& one : uploads)
    if (const auto read = read_upload(objects, one, now, remarks); !read) return read.error();
  std::map<topic_name, std::int32_t> queue_counts;
  for (auto& one : without_repetitions(std::move(uploads))) {
    for (const auto& [queue, entry] : one.queues)
      queue_counts[queue.topic] = std::max(queue_counts[queue.topic], queue.id.value + 1);
    add_upload(saved.catalog, std::move(one));
  }
  if (!queue_counts.empty()) add_topics(*snapshot, queue_counts, remarks);
  saved.metadata = encode_metadata_change(*snapshot);
  if (!decode_catalog({}, encode_catalog({{}, saved.catalog}).view()))
    return make_error(errc::store_corrupt, "the objects of the tier contradict each other");
  return remarks;
}

caf::expected<void> rebuild_store(store_directory& directory, const store_config& config,
                                  const saved_catalog& saved, wall_time_ms now) {
  const auto files = directory.files("commitlog");
  if (!files) return files.error();
  if (!files->empty())
    return make_error(errc::invalid_parameter,
                      directory.description()
                        + " already has a log; rebuild into an empty directory");
  auto snapshot = decode_metadata_change(saved.metadata);
  if (!snapshot)
    return make_error(errc::store_corrupt, "the metadata in " + saved.name + " is corrupt");
  auto catalog = saved.catalog;
  confine_to_tier(*snapshot, catalog);
  const auto segment = config.mapped_file_size_commit_log;
  begin_copy how;
  how.is_anew = true;
  how.begin = {(catalog.uploaded_until.value + segment - 1) / segment * segment};
  // A new epoch tells consumers that the offsets behind the tier are given out again.
  how.epochs = {{catalog.epoch.number + 1, how.begin}};
  for (const auto& one : catalog.queues)
    how.queue_starts.push_back({one.queue, one.end, {}});
  ++catalog.sequence;
  begin_lineage(catalog, sha256_hex(saved.name + std::to_string(now)).substr(0, 12));
  catalog.uploaded_until = catalog.complete_until = how.begin;
  const auto opened =
    message_store::open(directory, config, {}, "rebuild", now, store_writer::open);
  if (!opened) return opened.error();
  auto& store = **opened;
  if (auto begun = store.begin_copy(how); !begun) return begun;
  const auto encoded = encode_catalog({{}, catalog});
  const auto metadata = encode_metadata_change(*snapshot);
  for (const auto& [queue, text] :
       {std::pair{queue_id{0}, std::string_view{metadata}}, {catalog_queue().id, encoded.view()}})
    for (const auto& body : snapshot_bodies(text, {0}, no_offset, how.epochs.back().number, config))
      if (auto added = store.append(metadata_batch(queue, body, now), now); !added)
        return added.error();
  if (auto written = store.commit(); !written) return written;
  store.publish(now);
  return store.close();
}

} // namespace cafmq
