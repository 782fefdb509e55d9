#include "actors/broker/store/tier/tier_uploader.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/support/log.hpp"
#include "messages/codec/digest.hpp"

namespace cafmq {

namespace {

constexpr std::int64_t uploader_cache_bytes = std::int64_t{4} * 1024 * 1024;
/// The receiver has checked the contents. Reading the end back shows that the object can be read.
constexpr std::size_t read_back_bytes = 4'096;
/// Other replicas get this long to repair a corrupt record before it is left out.
constexpr std::chrono::seconds upload_repair_patience{60};
/// Without a change, only a late write can have left an orphan.
constexpr std::chrono::hours idle_sweep_interval{6};

/// Uploads wait meanwhile.
constexpr int removals_per_sweep_max = 1'000;

bool has_dropped(const tier_range& range, const std::string& object) {
  for (std::int64_t number = 0; const auto bytes : range.object_bytes) {
    if (bytes == 0 && range.object_name(number) == object) return true;
    ++number;
  }
  return false;
}

std::string short_id(const std::string& seed) { return sha256_hex(seed).substr(0, 12); }

} // namespace

std::vector<object_store::listed_object>
newest_catalogs(const std::vector<object_store::listed_object>& listed) {
  std::map<std::pair<std::int64_t, std::string>, std::pair<std::string, std::int64_t>,
           std::greater<>>
    sorted;
  for (const auto& one : listed)
    if (const auto name = parse_catalog_name(one.name); name && one.bytes > 0)
      sorted[{name->sequence, one.name}] = {name->lineage, one.bytes};
  std::set<std::string> lineages;
  std::vector<object_store::listed_object> result;
  for (const auto& [key, value] : sorted)
    if (lineages.insert(value.first).second) result.push_back({key.second, value.second});
  return result;
}

tier_uploader::tier_uploader(tier_uploader_parts parts)
    : parts_(std::move(parts)), state_(parts_.contents->sealed.tier),
      tables_(parts_.objects, state_, uploader_cache_bytes, parts_.post) {}

/// Goes on in this thread, unless the request has failed or this broker is no longer that master.
template <class T, class Then>
object_store::callback<T> tier_uploader::then(Then next) {
  return [this, next = std::move(next), post = parts_.post,
          writer = session_.writer](const caf::expected<T>& result) {
    post([this, next, writer, result] {
      if (writer != session_.writer) return;
      if (parts_.contents->is_copy) return session_.builder.reset();
      if (!result) return end_step(result.error());
      if constexpr (std::is_void_v<T>)
        next();
      else
        next(*result);
    });
  };
}

void tier_uploader::advance(tier_round round) {
  if (round.epoch != round_.epoch || session_.writer.empty()) {
    const auto former = std::exchange(session_, session{}).writer;
    session_.writer = short_id(former + parts_.store_id + " " + std::to_string(round.epoch.number)
                               + " " + std::to_string(round.policy->now));
  }
  if (round.policy != round_.policy) session_.postponed.clear();
  round_ = std::move(round);
  run_next();
}

void tier_uploader::run_next() {
  if (session_.running || catalog().sequence < session_.awaited) return;
  const auto begins = [this](step next) {
    if (!session_.postponed.contains(next)) session_.running = next;
    return session_.running.has_value();
  };
  if (session_.claimed == 0) {
    if (begins(step::claim)) claim();
    return;
  }
  const bool is_published = session_.published == catalog().sequence;
  if (!is_published && begins(step::publish)) return publish();
  // These take turns, because each can have work for longer than a policy lasts.
  for (int tried = 0; tried < 3; ++tried) {
    const auto turn = session_.turns++ % 3;
    if (turn == 0 && begins(step::expire)) return expire();
    if (turn == 1 && is_published && is_sweep_due() && begins(step::sweep)) return sweep();
    if (turn != 2) continue;
    if (const auto end = upload_end();
        end > catalog().uploaded_until && !awaits_repair(end) && begins(step::upload))
      return begin_upload(end);
  }
}

void tier_uploader::begin_upload(log_position end) {
  session_.builder = std::make_unique<range_builder>(
    *parts_.contents, *round_.policy, catalog(), end,
    catalog().lineages.back() + "/" + std::to_string(catalog().sequence + 1) + "-" + session_.writer
      + "-" + std::to_string(++session_.uploads),
    parts_.sizes);
  upload(end);
}

void tier_uploader::end_step(const caf::error& why) {
  const auto ended = std::exchange(session_.running, {}).value_or(step::claim);
  auto& problems = session_.problems;
  session_.builder.reset();
  if (why || ended == step::expire || ended == step::sweep) session_.postponed.insert(ended);
  if (why) {
    if (ended != step::expire) ++state_.failures; // the cache counts its own
    if (problems.empty()) log::warn("tier-failed", "tiered storage is failing: ", sentence(why));
    problems[ended] = sentence(why);
  } else if (problems.erase(ended) > 0 && problems.empty()) {
    log::info("tier-recovered", "tiered storage works again");
  }
  state_.health().set_problem(
    problems.empty()
      ? ""
      : "tiered storage is failing, and segments stay on the disk until they are uploaded: "
          + problems.begin()->second);
  run_next();
}

void tier_uploader::commit(tier_catalog next) {
  // An append that reported an error may have reached the log since this step began.
  if (next.sequence < catalog().sequence) return end_step();
  const auto sequence = ++next.sequence;
  next.writer = session_.writer;
  next.time = round_.policy->now;
  next.log_id = round_.policy->log_id;
  next.epoch = round_.epoch;
  next.position = {parts_.contents->copy_end};
  const auto encoded = encode_catalog({{}, std::move(next)});
  session_.catalog_bytes = std::ssize(encoded);
  parts_.commit({round_.epoch, catalog().sequence, encoded}, then<void>([this, sequence] {
                  session_.awaited = sequence;
                  if (session_.claimed == 0) session_.claimed = sequence;
                  end_step();
                }));
}

void tier_uploader::put(const std::string& name, const byte_block& contents,
                        const std::function<void()>& next) {
  const auto size = std::ssize(contents);
  const std::string tail{
    contents.view().substr(contents.size() - std::min(contents.size(), read_back_bytes))};
  const auto compare = [=, this](const byte_block& stored) {
    if (stored.view() == tail) return next();
    end_step(make_error(errc::io_error, "object " + name + " differs from what was written"));
  };
  ++state_.writes;
  parts_.objects->put(name, contents, then<void>([=, this] {
                        state_.written_bytes += size;
                        ++state_.reads;
                        parts_.objects->get(name, size - std::ssize(tail), std::ssize(tail),
                                            then<byte_block>(compare));
                      }));
}

// -- claim ----------------------------------------------------------------------------------------

void tier_uploader::claim() {
  session_.must_fork |=
    round_.is_restored || round_.policy->config.restored_at_ms > catalog().restored_at;
  // Without the bucket, because the next start would not know that the store is a copy.
  if (session_.must_fork && !state_.is_incomplete) return finish_claim(catalog(), true);
  parts_.objects->list(catalog_folder, then<listing>([this](const listing& all) {
                         adopt(newest_catalogs(all), has_rival(all, catalog().sequence));
                       }));
}

/// Whether another master has continued this lineage in a way that this log does not know. Only
/// confirmed catalogs are published, so a failover without loss leaves no such copy.
bool tier_uploader::has_rival(const listing& catalogs, std::int64_t known) const {
  return !catalog().lineages.empty() && std::ranges::any_of(catalogs, [&](const auto& one) {
    const auto name = parse_catalog_name(one.name);
    return name && name->lineage == catalog().lineages.back()
           && (name->writer == catalog().writer ? name->sequence > catalog().sequence
                                                : name->sequence >= known);
  });
}

/// Its record was corrupted, or an earlier release has let it expire.
bool tier_uploader::was_in_log(const tier_catalog& other) const {
  const auto epochs = parts_.contents->epochs.all();
  const auto same = std::ranges::find(epochs, other.epoch);
  return other.log_id == round_.policy->log_id && epochs.end() - same > 1
         && other.position < std::next(same)->start;
}

void tier_uploader::adopt(listing candidates, bool is_contested) {
  const auto name = candidates.empty() ? std::nullopt : parse_catalog_name(candidates.front().name);
  if (!name || name->sequence <= catalog().sequence) return finish_claim(catalog(), is_contested);
  const auto best = candidates.front();
  candidates.erase(candidates.begin());
  ++state_.reads;
  parts_.objects->get(
    best.name, 0, best.bytes, then<byte_block>([=, this](const byte_block& bytes) {
      auto saved = decode_catalog(best.name, bytes.view());
      if (!saved)
        return end_step(make_error(errc::store_corrupt,
                                   "object " + best.name + " is corrupt, or of a later release"));
      if (!was_in_log(saved->catalog)) return adopt(candidates, is_contested);
      log::warn("tier-catalog-restored",
                "the log lacks its newest tier catalog; it is restored from ", best.name);
      finish_claim(std::move(saved->catalog), false);
    }));
}

void tier_uploader::finish_claim(tier_catalog next, bool forks) {
  const auto begin = parts_.contents->log.read_begin();
  if (forks || session_.must_fork || next.lineages.empty() || next.complete_until < begin) {
    if (!next.ranges.empty())
      log::warn("tier-inherited",
                "this store is a copy, or lacks changes to its tier. It reads the existing "
                "objects, but deletes none of them unless store.tieredStoreDeleteInherited is set");
    next.lineages.push_back(short_id(session_.writer + std::to_string(next.sequence)));
    next.restored_at = round_.policy->config.restored_at_ms;
  }
  next.complete_until = std::max(next.complete_until, begin);
  commit(std::move(next));
}

// -- publish, expire, upload ----------------------------------------------------------------------

void tier_uploader::publish() {
  auto metadata = parts_.metadata();
  if (!metadata)
    return end_step(
      make_error(errc::service_not_available, "the log has no snapshot of the metadata yet"));
  // A late write of an earlier attempt may replace it, with the same catalog and older metadata.
  const auto name = name_of(catalog());
  put(name, encode_catalog({name, catalog(), std::move(*metadata)}),
      [this, policy = round_.policy, sequence = catalog().sequence] {
        session_.published = sequence;
        session_.published_retentions = policy->consumers.retentions();
        end_step();
      });
}

void tier_uploader::expire() {
  tables_.run<tier_catalog>(
    [this](tier_access& access) {
      return expire_tier(catalog(), *parts_.contents, *round_.policy, access);
    },
    then<tier_catalog>([this](const tier_catalog& next) {
      // A rebuilt broker must not go by a shorter retention.
      const bool is_copy_stale =
        session_.published == next.sequence
        && session_.published_retentions != round_.policy->consumers.retentions();
      if (next != catalog() || is_copy_stale) return commit(next);
      end_step();
    }));
}

log_position tier_uploader::upload_end() const {
  const auto& contents = *parts_.contents;
  const auto begin = catalog().uploaded_until;
  if (const auto log_begin = contents.log.read_begin(); begin < log_begin) {
    const auto retained = contents.sealed.retained.snapshot();
    std::int64_t bytes = 0;
    for (const auto& file : retained->files())
      if (file->end() > begin && (bytes += file->bytes()) >= parts_.sizes.range_bytes)
        return std::min(file->end(), log_begin);
    return log_begin;
  }
  const auto segment = contents.log.segment_bytes();
  const auto limit = std::min({round_.stable_end, round_.policy->log_end,
                               begin + std::max(segment, parts_.sizes.range_bytes)});
  const log_position end{limit.value / segment * segment};
  // Else catalogs could fill segments that need further catalogs.
  const bool is_worth_a_catalog =
    contents.messages_end > begin.value || round_.stable_end - begin >= 4 * session_.catalog_bytes;
  return is_worth_a_catalog ? end : begin;
}

bool tier_uploader::awaits_repair(log_position end) {
  const bool is_damaged =
    std::ranges::any_of(parts_.contents->damage.all(), [&](const log_gap& gap) {
      return gap.end > catalog().uploaded_until && gap.begin < end;
    });
  if (!is_damaged) return false;
  if (!session_.damage_since) session_.damage_since = round_.time;
  return round_.time - *session_.damage_since < upload_repair_patience;
}

void tier_uploader::upload(log_position end) {
  const auto object = session_.builder->next();
  if (!object) return end_step(object.error());
  if (awaits_repair(end)) return end_step();
  if (const auto& made = *object)
    return put(made->name, made->contents, [this, end] { upload(end); });
  session_.damage_since.reset();
  commit(session_.builder->finish());
}

// -- sweep ----------------------------------------------------------------------------------------

bool tier_uploader::is_sweep_due() const {
  if (!session_.swept_at) return true;
  const auto& config = round_.policy->config;
  const auto waited = round_.time - *session_.swept_at;
  const bool has_work =
    !session_.garbage.empty()
    || session_.swept_with != std::pair{catalog().sequence, config.tiered_store_delete_inherited};
  return waited >= idle_sweep_interval || (has_work && waited >= config.tiered_store_delete_delay);
}

void tier_uploader::sweep() {
  session_.swept_at.reset();
  parts_.objects->list(
    catalog_folder, then<listing>([this](const listing& all) {
      if (has_rival(all, session_.claimed)) {
        session_.must_fork = true;
        session_.claimed = 0;
        return end_step();
      }
      const bool owns_all = round_.policy->config.tiered_store_delete_inherited;
      session_.swept_with = {catalog().sequence, owns_all};
      const auto owned = owns_all ? catalog().lineages : std::vector{catalog().lineages.back()};
      std::set<std::string> garbage;
      for (const auto& one : all)
        if (const auto name = parse_catalog_name(one.name);
            name && one.name != name_of(catalog()) && std::ranges::count(owned, name->lineage) > 0)
          garbage.insert(one.name);
      find_garbage(owned, std::move(garbage));
    }));
}

/// An object that was written for a later catalog may be a successor's, and stays.
void tier_uploader::find_garbage(std::vector<std::string> lineages, std::set<std::string> garbage) {
  if (!lineages.empty()) {
    const auto folder = lineages.back();
    lineages.pop_back();
    return parts_.objects->list(
      folder, then<listing>([=, this](const listing& all) {
        std::map<std::string_view, const tier_range*> ranges;
        for (const auto& range : catalog().ranges)
          ranges.emplace(range.name, &range);
        auto more = garbage;
        for (const auto& one : all) {
          const auto sequence = sequence_of_object(one.name);
          if (!sequence || (*sequence > catalog().sequence && folder == catalog().lineages.back()))
            continue;
          const auto range = ranges.find(std::string_view{one.name}.substr(0, one.name.rfind('-')));
          if (range == ranges.end() || has_dropped(*range->second, one.name)) more.insert(one.name);
        }
        find_garbage(lineages, std::move(more));
      }));
  }
  std::erase_if(session_.garbage, [&](const auto& one) { return !garbage.contains(one.first); });
  for (const auto& name : garbage)
    session_.garbage.try_emplace(name, round_.time);
  remove_garbage({}, removals_per_sweep_max);
}

void tier_uploader::remove_garbage(const std::string& after, int count_max) {
  auto& garbage = session_.garbage;
  const auto due = std::find_if(garbage.upper_bound(after), garbage.end(), [this](const auto& one) {
    return round_.time - one.second >= round_.policy->config.tiered_store_delete_delay;
  });
  if (due == garbage.end()) session_.swept_at = round_.time;
  if (due == garbage.end() || count_max == 0 || !parts_.has_lease()) return end_step();
  parts_.objects->remove(due->first, then<void>([this, count_max, name = due->first] {
                           ++state_.removals;
                           session_.garbage.erase(name);
                           remove_garbage(name, count_max - 1);
                         }));
}

} // namespace cafmq
