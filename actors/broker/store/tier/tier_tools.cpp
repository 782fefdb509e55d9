#include "actors/broker/store/tier/tier_tools.hpp"

#include <algorithm>
#include <future>

#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/tier_uploader.hpp"
#include "messages/codec/digest.hpp"

namespace cafmq {

namespace {

template <class T, class Request>
caf::expected<T> await_objects(Request request) {
  const auto promise = std::make_shared<std::promise<caf::expected<T>>>();
  auto result = promise->get_future();
  request([promise](caf::expected<T> response) { promise->set_value(std::move(response)); });
  return result.get();
}

caf::expected<byte_block> get_object(object_store& objects, const std::string& name,
                                     std::int64_t bytes) {
  return await_objects<byte_block>(
    [&](auto done) { objects.get(name, 0, bytes, std::move(done)); });
}

class tier_verifier {
public:
  tier_verifier(object_store& objects, const tier_catalog& catalog,
                const std::function<void(const record_view&)>& visit)
      : objects_(objects), catalog_(catalog), visit_(visit) {}

  caf::expected<tier_report> run() {
    for (const auto& range : catalog_.ranges) {
      check_range(range);
      if (failure_) return failure_;
    }
    for (const auto& one : catalog_.queues)
      if (const auto missing = one.end - one.first - counts_[one.queue]; missing != 0)
        report_.problems.push_back("the tier lacks " + std::to_string(missing)
                                   + " messages of queue " + std::to_string(one.queue.id.value)
                                   + " of topic " + one.queue.topic.value);
    return report_;
  }

private:
  bool load(const std::string& name, std::int64_t bytes) {
    const auto found = get_object(objects_, name, bytes);
    ++report_.objects;
    if (found)
      object_ = *found;
    else if (code_of(found.error()) == errc::message_not_found)
      report_.problems.push_back("object " + name + " is missing");
    else
      failure_ = found.error();
    return static_cast<bool>(found);
  }

  std::optional<tier_frame> frame_at(const frame_address& address) {
    const auto at = std::min(static_cast<std::size_t>(address.at), object_.size());
    auto frame =
      decode_frame(address, object_.view().substr(at, static_cast<std::size_t>(address.bytes)));
    const auto problem = "object " + address.object + " is corrupt";
    if (!frame && (report_.problems.empty() || report_.problems.back() != problem))
      report_.problems.push_back(problem);
    return frame;
  }

  void check_range(const tier_range& range) {
    if (!load(range.index_name(), range.index_bytes)) return;
    const auto index = frame_at(table_address(range));
    if (!index) return;
    for (std::int64_t page = 0; page < range.pages; ++page)
      if (const auto slot = frame_at(slot_address(range, page));
          !slot
          || !frame_at(
            page_address(range, slot->contents).value_or(frame_address{range.index_name()})))
        break;
    for (std::int64_t number = 0; number < std::ssize(range.object_bytes) && !failure_; ++number) {
      const auto bytes = range.object_bytes[static_cast<std::size_t>(number)];
      if (bytes == 0 || !load(range.object_name(number), bytes)) continue;
      for (const auto& section : index->table.sections)
        for (const auto& block : index->table.blocks_of(section))
          if (block.object == number) check_block(range, section.queue, block);
    }
  }

  void check_block(const tier_range& range, const local_queue& queue, const tier_block& block) {
    const auto frame = frame_at(block_address(range, block));
    const auto* listed = catalog_.find(queue);
    if (!frame || listed == nullptr || listed->since > range.begin) return;
    for (std::size_t i = 0; i < frame->records.size(); ++i) {
      const auto checked = check_record(frame->record(i), body_check::crc);
      if (checked.kind != record_kind::valid) continue;
      ++counts_[queue];
      ++report_.messages;
      if (visit_) visit_(checked.record);
    }
  }

  object_store& objects_;
  const tier_catalog& catalog_;
  const std::function<void(const record_view&)>& visit_;
  byte_block object_;
  std::map<local_queue, std::int64_t> counts_;
  tier_report report_;
  caf::error failure_;
};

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

caf::expected<std::vector<saved_catalog>> list_catalogs(object_store& objects) {
  const auto listed = await_objects<std::vector<object_store::listed_object>>(
    [&](auto done) { objects.list(catalog_folder, std::move(done)); });
  if (!listed) return listed.error();
  std::vector<saved_catalog> result;
  for (const auto& one : newest_catalogs(*listed)) {
    const auto bytes = get_object(objects, one.name, one.bytes);
    if (!bytes) return bytes.error();
    auto saved = decode_catalog(one.name, bytes->view());
    if (!saved)
      return make_error(errc::store_corrupt,
                        "object " + one.name + " is corrupt, or of a later release");
    result.push_back(std::move(*saved));
  }
  std::ranges::stable_sort(result, std::greater{}, [](const saved_catalog& one) {
    return std::pair{!one.catalog.ranges.empty(), one.catalog.time};
  });
  return result;
}

caf::expected<tier_report> verify_tier(object_store& objects, const tier_catalog& catalog,
                                       const std::function<void(const record_view&)>& visit) {
  return tier_verifier{objects, catalog, visit}.run();
}

caf::expected<tier_catalog> stored_catalog(store_directory& directory, const store_config& config) {
  store_contents contents{directory, config};
  const auto queue = contents.queues.find_or_add(catalog_queue().topic.value, catalog_queue().id);
  if (auto loaded = queue->units.load(); !loaded) return loaded.error();
  if (queue->units.max().value == 0) return tier_catalog{};
  if (auto loaded = contents.log.load(); !loaded) return loaded.error();
  if (auto loaded = contents.sealed.retained.load(); !loaded) return loaded.error();
  auto found = read_catalog(contents, no_offset, queue->units.max());
  if (!found)
    return make_error(
      errc::store_corrupt,
      "the log has no intact tier catalog; the next master restores it from the bucket");
  return std::move(found->catalog);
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
  catalog.lineages.push_back(sha256_hex(saved.name + std::to_string(now)).substr(0, 12));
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
