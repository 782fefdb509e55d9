#include "actors/broker/store/tier/tier_location.hpp"

#include <algorithm>
#include <set>

#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/support/expensive_checks.hpp"

namespace cafmq {

namespace {

/// Of other lineages, whose names do not tell their tier.
constexpr std::size_t catalogs_read_max = 8;

class location_search : public std::enable_shared_from_this<location_search> {
public:
  location_search(object_store& objects, location_query query, task_poster post,
                  object_store::callback<location_verdict> done)
      : objects_(objects), query_(std::move(query)), catalog_(*query_.catalog),
        post_(std::move(post)), done_(std::move(done)), needed_(catalog_.established) {
    std::int64_t highest = 0;
    for (const auto& range : catalog_.ranges) {
      // Not of its index: one that was written again is newer than all, and proves no data.
      const auto sequence = sequence_of_object(range.name).value_or(0);
      if (sequence < highest || is_all_given_up(range)) continue;
      newest_ = &range;
      needed_ = highest = sequence;
    }
  }

  void read_newest_upload() {
    if (newest_ == nullptr) return list_catalogs();
    const auto address = slot_address(*newest_, 0);
    objects_.get(address.object, address.at, address.bytes,
                 then<byte_block>([this, address](const caf::expected<byte_block>& bytes) {
                   const auto frame = frame_in(address, bytes);
                   if (frame) return done_(verdict_);
                   verdict_.failed_read.emplace(address, frame.error());
                   list_catalogs();
                 }));
  }

private:
  template <class T, class Then>
  object_store::callback<T> then(const Then& next) {
    return [self = shared_from_this(), next](const caf::expected<T>& result) {
      self->post_([self, next, result] { next(result); });
    };
  }

  bool is_all_given_up(const tier_range& range) const {
    if (catalog_.given_up.empty() && query_.give_up.empty()) return false;
    return std::ranges::all_of(objects_of(range), [this](const auto& one) {
      return is_given_up(catalog_, one.first) || is_given_up(query_.give_up, one.first);
    });
  }

  void list_catalogs() {
    objects_.list(catalog_folder,
                  then<object_listing>([this](const caf::expected<object_listing>& all) {
                    if (all) return examine_names(*all);
                    if (code_of(all.error()) != errc::message_not_found) return done_(all.error());
                    absence_ = sentence(all.error());
                    conclude();
                  }));
  }

  void examine_names(const object_listing& all) {
    // A predecessor has used the sequence numbers behind a fork for other uploads.
    const auto upload = newest_ == nullptr ? std::string{} : newest_->name;
    const auto& lineages = catalog_.lineages;
    const auto writer = std::ranges::find(lineages, upload.substr(0, upload.find('/')));
    for (const auto& one : newest_catalogs(all, 2)) {
      const auto name = parse_catalog_name(one.name).value_or(catalog_name{});
      const auto own = std::ranges::find(lineages, name.lineage);
      has_catalogs_ = true;
      if (own == lineages.end()) {
        if (others_.size() < catalogs_read_max) others_.push_back(one);
      } else if (name.sequence >= needed_ && (newest_ == nullptr || own >= writer)) {
        return done_(verdict_);
      } else {
        seen_ = std::max(seen_, std::min(name.sequence, needed_ - 1));
      }
    }
    if (newest_ == nullptr) return read_other_catalogs();
    objects_.list(newest_->name.substr(0, newest_->name.find('/')),
                  then<object_listing>([this](const caf::expected<object_listing>& folder) {
                    if (!folder) return done_(folder.error());
                    const auto names = objects_of(*newest_);
                    const auto is_of_it = [&](const auto& one) { return names.contains(one.name); };
                    if (std::ranges::any_of(*folder, is_of_it)) return done_(verdict_);
                    read_other_catalogs();
                  }));
  }

  /// A successor may have deleted all that this log knows by name.
  void read_other_catalogs() {
    if (others_.empty()) return conclude();
    const auto next = others_.front();
    others_.erase(others_.begin());
    objects_.get(next.name, 0, next.bytes,
                 then<byte_block>([this, next](const caf::expected<byte_block>& bytes) {
                   if (!bytes && !is_object_lost(bytes.error())) return done_(bytes.error());
                   const auto saved =
                     bytes ? decode_catalog(next.name, bytes->view()) : std::nullopt;
                   if (saved && accepts(saved->catalog)) return done_(verdict_);
                   read_other_catalogs();
                 }));
  }

  bool accepts(const tier_catalog& other) {
    if (!catalog_.lineages.empty() && other.lineages.front() == catalog_.lineages.front()) {
      seen_ = std::max<std::int64_t>(seen_, 0);
      return newest_ == nullptr || other.uploaded_until >= newest_->end;
    }
    if (stranger_.empty())
      stranger_ = " (tier " + other.lineages.front()
                  + (other.log_id.empty() ? "" : " of log " + other.log_id) + ")";
    return other.log_id == query_.log_id && (catalog_.sequence == 0 || may_begin());
  }

  /// The log needs nothing from its tier.
  bool may_begin() const {
    return newest_ == nullptr
           && ((catalog_.established == 0 && !query_.has_lost_catalog)
               || query_.give_up.covers(catalog_.established));
  }

  void conclude() {
    verdict_.failed_read.reset();
    verdict_.is_unused = !has_catalogs_;
    if (!may_begin() || (has_catalogs_ && seen_ < 0)) verdict_.problem = problem();
    done_(verdict_);
  }

  std::string problem() const {
    const std::string effect = ". This replica uploads nothing and deletes nothing. ";
    const auto own = catalog_.lineages.empty() ? "a tier" : "tier " + catalog_.lineages.front();
    if (has_catalogs_ && seen_ < 0)
      return "store.tieredStoreFilePath names the tier of another log" + stranger_ + effect
             + "Correct the location; to serve that tier, use cafmq store rebuild";
    const auto give_up =
      " Only if the objects are lost for good, and no other replica can read them, run cafmq "
      "config set tieredStoreGiveUp="
      + std::to_string(seen_ + 1) + ".." + std::to_string(catalog_.sequence) + " --broker BROKER";
    if (has_catalogs_)
      return "store.tieredStoreFilePath names a copy of " + own + " without its newest uploads"
             + effect + "Complete the copy, or correct the location." + give_up;
    return "this log has " + own + ", but "
           + (absence_.empty() ? "its location is empty; mount its volume" : absence_)
           + ", or correct store.tieredStoreFilePath" + effect + give_up.substr(1);
  }

  object_store& objects_;
  location_query query_;
  const tier_catalog& catalog_;
  task_poster post_;
  object_store::callback<location_verdict> done_;

  const tier_range* newest_ = nullptr; ///< the last upload that is not given up
  std::int64_t needed_;                ///< a catalog of this number proves that upload
  std::int64_t seen_ = -1;             ///< the highest number of this tier's outdated catalogs
  bool has_catalogs_ = false;
  object_listing others_;
  std::string stranger_;
  std::string absence_;
  location_verdict verdict_;
};

} // namespace

object_listing newest_catalogs(const object_listing& listed, std::size_t count) {
  std::map<std::pair<std::int64_t, std::string>, std::pair<std::string, std::int64_t>,
           std::greater<>>
    sorted;
  for (const auto& one : listed)
    if (const auto name = parse_catalog_name(one.name); name && one.bytes > 0)
      sorted[{name->sequence, one.name}] = {name->lineage, one.bytes};
  std::map<std::string, std::size_t> taken;
  object_listing result;
  for (const auto& [key, value] : sorted)
    if (taken[value.first]++ < count) result.push_back({key.second, value.second});
  return result;
}

std::map<std::string, std::int64_t> objects_of(const tier_range& range) {
  std::map<std::string, std::int64_t> all{{range.index_name(), range.index_bytes}};
  for (std::int64_t number = 0; const auto bytes : range.object_bytes) {
    if (bytes > 0) all.emplace(range.object_name(number), bytes);
    ++number;
  }
  return all;
}

std::map<std::string, std::int64_t> objects_of(const tier_catalog& catalog) {
  std::map<std::string, std::int64_t> all;
  for (const auto& range : catalog.ranges)
    all.merge(objects_of(range));
  return all;
}

bool is_given_up(const tier_catalog& catalog, const std::string& object) {
  return std::ranges::binary_search(catalog.given_up, object);
}

bool is_given_up(const give_up_list& list, const std::string& object) {
  return list.names.contains(object) || list.covers(sequence_of_object(object).value_or(-1));
}

void locate_tier(object_store& objects, location_query query, task_poster post,
                 object_store::callback<location_verdict> done) {
  std::make_shared<location_search>(objects, std::move(query), std::move(post), std::move(done))
    ->read_newest_upload();
}

/// A log that has deleted segments without an upload has left its tier.
bool lacks_tier_location(const store_contents& contents) {
  if (contents.has_tier()) return false;
  const auto catalog = contents.sealed.tier.catalog();
  return catalog->sequence > 0 && catalog->complete_until >= contents.log.begin()
         && !give_up_in(contents.config).covers(catalog->sequence);
}

void report_missing_location(const store_contents& contents) {
  CAFMQ_EXPENSIVE_ASSERT(!contents.has_tier());
  std::string problem;
  if (const auto catalog = contents.sealed.tier.catalog(); lacks_tier_location(contents))
    problem = "this log has tier " + catalog->lineages.front()
              + ", but store.tieredStoreFilePath is not set. This replica cannot read the tier, "
                "and uploads nothing and deletes nothing. Set the location, and restart it. To "
                "abandon the tier and its messages, run cafmq config set tieredStoreGiveUp=0.."
              + std::to_string(catalog->sequence) + " --broker BROKER";
  contents.sealed.tier.health().set_failure(tier_health::subject::location, problem);
}

log_position deletable_until(const store_contents& contents) {
  const auto catalog = contents.sealed.tier.catalog();
  const auto& health = contents.sealed.tier.health();
  auto until = std::min(catalog->uploaded_until, log_position{health.verified_until});
  // The log may have the only intact copy of a lost object.
  for (const auto& one : health.failed_reads())
    for (const auto& range : catalog->ranges_of(contents.log.begin(), until))
      if (one.is_lost && range.begin >= contents.log.begin()
          && objects_of(range).contains(one.address.object))
        until = std::min(until, range.begin);
  return until;
}

} // namespace cafmq
