#include "actors/broker/store/tier/tier_monitor.hpp"

#include <algorithm>
#include <cassert>

#include "actors/broker/store/tier/tier_health.hpp"
#include "messages/duration_text.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::milliseconds recent_check{5'000};
constexpr int retention_checks_per_check = 6;
constexpr std::size_t retried_reads_max = 4;

} // namespace

std::string no_response_text(std::chrono::steady_clock::duration waited) {
  return "a request has had no response for "
         + duration_text(std::chrono::duration_cast<std::chrono::milliseconds>(waited).count());
}

tier_monitor::tier_monitor(std::shared_ptr<const store_contents> contents,
                           std::shared_ptr<object_store> objects, task_poster post,
                           std::function<void()> on_result)
    : contents_(std::move(contents)), objects_(std::move(objects)), post_(std::move(post)),
      on_result_(std::move(on_result)) {}

void tier_monitor::advance(tier_check check) {
  check.time = std::max(check.time, check_.time);
  check_ = std::move(check);
  auto& health = contents_->sealed.tier.health();
  if (contents_->is_copy) health.set_failure(tier_health::subject::upload, {});
  review_failed_reads();
  if (running_since_) {
    if (const auto waited = check_.time - *running_since_; waited >= tier_response_limit)
      health.set_failure(tier_health::subject::check, no_response_text(waited));
    return;
  }
  const auto interval = std::max(recent_check, retention_checks_per_check * check_.interval);
  if (!is_located_ || is_behind() || check_.time - checked_at_ >= interval) start_check();
}

bool tier_monitor::is_behind() const {
  const auto& tier = contents_->sealed.tier;
  return tier.health().verified_until < tier.catalog()->uploaded_until.value;
}

bool tier_monitor::confirm() {
  assert(is_located_);
  if (check_.time - checked_at_ < recent_check) return true;
  if (!running_since_) start_check();
  return false;
}

void tier_monitor::start_check() {
  auto& tier = contents_->sealed.tier;
  location_query query{tier.catalog(), check_.log_id, check_.give_up};
  if (query.catalog->sequence == 0) {
    is_located_ = false;
    if (!check_.is_master) return; // it may not know its log yet
    const auto records = contents_->queues.find(metadata_topic, catalog_queue_id);
    query.has_lost_catalog = tier.is_incomplete && records && records->units.max().value > 0;
  }
  running_since_ = check_.time;
  ++tier.reads;
  const auto until = query.catalog->uploaded_until;
  locate_tier(*objects_, std::move(query), post_,
              [this, until](const auto& verdict) { finish_check(until, verdict); });
}

void tier_monitor::finish_check(log_position uploaded_until,
                                const caf::expected<location_verdict>& verdict) {
  auto& tier = contents_->sealed.tier;
  auto& health = tier.health();
  running_since_.reset();
  checked_at_ = check_.time;
  is_located_ = verdict && verdict->problem.empty();
  if (!verdict) {
    ++tier.failures;
    return health.set_failure(tier_health::subject::check, sentence(verdict.error()));
  }
  is_unused_ = verdict->is_unused;
  health.is_located = is_located_;
  health.verified_until = is_located_ ? uploaded_until.value : 0;
  if (const auto& failed = verdict->failed_read)
    note_failed_read(tier, failed->first, failed->second);
  health.set_failure(tier_health::subject::location, verdict->problem);
  health.set_failure(tier_health::subject::check, {});
  if (is_located_ && is_behind()) start_check();
  on_result_();
}

void tier_monitor::review_failed_reads() {
  auto& tier = contents_->sealed.tier;
  auto failed = tier.health().failed_reads();
  if (failed.empty()) return;
  const auto catalog = tier.catalog();
  const auto needed = objects_of(*catalog);
  std::erase_if(failed, [&](const auto& one) {
    const auto& object = one.address.object;
    if (needed.contains(object) && !(one.is_lost && is_given_up(*catalog, object))) return false;
    tier.health().forget(object);
    return true;
  });
  for (auto left = failed.size(); left > 0 && retried_.size() < retried_reads_max; --left) {
    const auto address = failed[turn_++ % failed.size()].address;
    if (!retried_.insert(address.object).second) continue;
    ++tier.reads;
    const auto finish = [this, address](const caf::expected<byte_block>& bytes) {
      auto& state = contents_->sealed.tier;
      retried_.erase(address.object);
      const bool wants_one_byte = address.bytes < frame_header_bytes;
      if (const auto frame = frame_in(address, bytes); frame || (bytes && wants_one_byte))
        state.health().read_succeeded(address);
      else
        note_failed_read(state, address, frame.error());
    };
    objects_->get(address.object, address.at, address.bytes,
                  [finish, post = post_](const caf::expected<byte_block>& bytes) {
                    post([finish, bytes] { finish(bytes); });
                  });
  }
}

} // namespace cafmq
