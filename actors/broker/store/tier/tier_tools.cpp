#include "actors/broker/store/tier/tier_tools.hpp"

#include <algorithm>

#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/broker/store/tier/tier_survey.hpp"
#include "messages/codec/metadata_records.hpp"

namespace cafmq {

namespace {

class tier_verifier {
public:
  tier_verifier(object_store& objects, const tier_catalog& catalog)
      : objects_(objects), catalog_(catalog) {}

  caf::expected<tier_report> run() {
    const auto place = await_objects<location_verdict>([&](auto done) {
      locate_tier(
        objects_, {std::make_shared<tier_catalog>(catalog_), catalog_.log_id},
        [](const std::function<void()>& task) { task(); }, std::move(done));
    });
    if (!place) return place.error();
    if (!place->problem.empty()) return tier_report{0, 0, {place->problem}, {}};
    for (const auto& range : catalog_.ranges) {
      check_range(range);
      if (failure_) return failure_;
    }
    // Last, because a running master may have deleted objects meanwhile.
    const auto catalogs = list_catalogs(objects_);
    if (!catalogs) return catalogs.error();
    const bool has_faults = report_objects(*catalogs);
    for (const auto& one : catalog_.queues)
      if (const auto missing = one.end - one.first - counts_[one.queue]; missing != 0)
        (has_faults || !one.gaps.empty() ? report_.problems : report_.notes)
          .push_back("the tier lacks " + std::to_string(missing) + " messages of queue "
                     + std::to_string(one.queue.id.value) + " of topic " + one.queue.topic.value);
    report_catalogs(*catalogs);
    return report_;
  }

private:
  bool report_objects(const found_catalogs& catalogs) {
    std::map<std::string, std::int64_t> missing;
    for (const auto& [name, fault] : faults_)
      missing.emplace(name, 0);
    std::vector<tier_catalog> newer;
    for (const auto& one : catalogs.intact)
      if (one.catalog.sequence > catalog_.sequence || one.catalog.lineages != catalog_.lineages)
        newer.push_back(one.catalog);
    const auto deleted = deleted_by_others(catalog_, missing, newer);
    for (const auto& [name, fault] : faults_) {
      const auto finding = ("object " + name).append(" is ").append(fault);
      if (deleted.contains(name))
        report_.notes.push_back(finding + ", and a newer catalog does not need it");
      else if (is_given_up(catalog_, name))
        report_.notes.push_back(finding + ", and was given up");
      else
        report_.problems.push_back(finding);
    }
    return !report_.problems.empty();
  }

  void report_catalogs(const found_catalogs& catalogs) {
    const auto& own = catalog_.lineages.back();
    for (const auto& name : catalogs.corrupt)
      (parse_catalog_name(name).value_or(catalog_name{}).lineage == own ? report_.problems
                                                                        : report_.notes)
        .push_back("object " + name + " is corrupt, so a rebuild would use an earlier catalog");
    const auto copy = std::ranges::find(
      catalogs.intact, own, [](const saved_catalog& one) { return one.catalog.lineages.back(); });
    if (copy == catalogs.intact.end())
      (catalog_.established > 0 && catalogs.intact.empty() ? report_.problems : report_.notes)
        .push_back("the tier has no intact catalog of this store; its master writes one");
    else if (copy->catalog.sequence < catalog_.sequence)
      report_.notes.push_back("the tier has catalog " + std::to_string(copy->catalog.sequence)
                              + ", and the log has " + std::to_string(catalog_.sequence)
                              + "; its master writes that");
  }

  bool load(const std::string& name, std::int64_t bytes) {
    const auto found = get_object(objects_, name, bytes);
    ++report_.objects;
    if (found)
      object_ = *found;
    else if (is_object_lost(found.error()))
      faults_[name] = code_of(found.error()) == errc::message_not_found ? "missing" : "truncated";
    else
      failure_ = found.error();
    return static_cast<bool>(found);
  }

  std::optional<tier_frame> frame_at(const frame_address& address) {
    const auto at = std::min(static_cast<std::size_t>(address.at), object_.size());
    auto frame =
      decode_frame(address, object_.view().substr(at, static_cast<std::size_t>(address.bytes)));
    if (!frame) faults_[address.object] = "corrupt";
    return frame;
  }

  /// The data objects are checked without the index, from which a lost one is written again.
  void check_range(const tier_range& range) {
    if (load(range.index_name(), range.index_bytes) && frame_at(table_address(range)))
      for (std::int64_t page = 0; page < range.pages; ++page)
        if (const auto slot = frame_at(slot_address(range, page));
            !slot
            || !frame_at(
              page_address(range, slot->contents).value_or(frame_address{range.index_name()})))
          break;
    for (std::int64_t number = 0; number < std::ssize(range.object_bytes) && !failure_; ++number) {
      const auto bytes = range.object_bytes[static_cast<std::size_t>(number)];
      const auto name = range.object_name(number);
      const auto count = [&](const frame_address&, const tier_frame& frame) {
        count_records(name, range, frame);
      };
      if (bytes > 0 && load(name, bytes) && for_each_block(name, object_.view(), count))
        faults_[name] = "corrupt";
    }
  }

  void count_records(const std::string& name, const tier_range& range, const tier_frame& frame) {
    if (frame.records.empty()) return;
    const auto first = check_record(frame.record(0)).record;
    const auto* queue = catalog_.find({{std::string{first.topic}}, first.queue});
    if (queue == nullptr || queue->since > range.begin) return;
    for (std::size_t i = 0; i < frame.records.size(); ++i)
      if (check_record(frame.record(i), body_check::crc).kind == record_kind::valid) {
        ++counts_[queue->queue];
        ++report_.messages;
      } else {
        faults_[name] = "corrupt";
      }
  }

  object_store& objects_;
  const tier_catalog& catalog_;
  byte_block object_;
  std::map<local_queue, std::int64_t> counts_;
  std::map<std::string, std::string> faults_; ///< by object
  tier_report report_;
  caf::error failure_;
};

} // namespace

caf::expected<object_listing> list_objects(object_store& objects, const std::string& folder) {
  return await_objects<object_listing>([&](auto done) { objects.list(folder, std::move(done)); });
}

caf::expected<byte_block> get_object(object_store& objects, const std::string& name,
                                     std::int64_t bytes) {
  return await_objects<byte_block>(
    [&](auto done) { objects.get(name, 0, bytes, std::move(done)); });
}

caf::expected<found_catalogs> list_catalogs(object_store& objects, const std::string& name) {
  auto listed = list_objects(objects, catalog_folder);
  if (!listed) return listed.error();
  std::erase_if(*listed, [&](const auto& one) {
    return !name.empty() && one.name != name
           && parse_catalog_name(one.name).value_or(catalog_name{}).lineage != name;
  });
  found_catalogs found;
  std::set<std::string> lineages;
  for (const auto& one : newest_catalogs(*listed, SIZE_MAX)) {
    const auto lineage = parse_catalog_name(one.name).value_or(catalog_name{}).lineage;
    if (lineages.contains(lineage)) continue;
    const auto bytes = get_object(objects, one.name, one.bytes);
    if (!bytes && !is_object_lost(bytes.error())) return bytes.error();
    if (!bytes) continue; // a master has just replaced it
    auto saved = decode_catalog(one.name, bytes->view());
    if (!saved || !decode_metadata_change(saved->metadata)) {
      found.corrupt.push_back(one.name);
      continue;
    }
    lineages.insert(lineage);
    found.intact.push_back(std::move(*saved));
  }
  std::ranges::stable_sort(found.intact, std::greater{}, [](const saved_catalog& one) {
    return std::pair{!one.catalog.ranges.empty(), one.catalog.time};
  });
  return found;
}

caf::expected<tier_report> verify_tier(object_store& objects, const tier_catalog& catalog) {
  if (catalog.sequence == 0) return tier_report{};
  return tier_verifier{objects, catalog}.run();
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

} // namespace cafmq
