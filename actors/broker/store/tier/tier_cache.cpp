#include "actors/broker/store/tier/tier_cache.hpp"

#include <new>
#include <utility>

#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/broker/store/tier/tier_location.hpp"

namespace cafmq {

namespace {

constexpr std::int64_t tier_fetches_max = 32;
/// The other fetches are left for requests that wait.
constexpr std::int64_t tier_prefetches_max = 24;
constexpr std::size_t tier_requests_max = 32'768;
constexpr std::int64_t usual_frame_bytes = std::int64_t{1024} * 1024;

caf::error tier_unavailable(const std::string& reason) {
  return make_error(error_reason::tier_unreadable, "tiered storage cannot be read: " + reason);
}

} // namespace

fetched_frame frame_in(const frame_address& address, const caf::expected<byte_block>& bytes) {
  if (!bytes) return bytes.error();
  try {
    if (auto frame = decode_frame(address, bytes->view()))
      return std::make_shared<const tier_frame>(std::move(*frame));
  } catch (const std::bad_alloc&) {
    return make_error(errc::system_busy, "the broker is out of memory");
  }
  return make_error(errc::store_corrupt, "object " + address.object + " is corrupt at byte "
                                           + std::to_string(address.at));
}

void note_failed_read(tier_state& state, const frame_address& address, const caf::error& why) {
  if (is_object_lost(why) && is_given_up(*state.catalog(), address.object)) return;
  ++state.failures;
  state.health().read_failed(address, why);
}

bool tier_access::is_lost(const frame_address& address) const {
  const auto failed = failed_.find(address);
  return failed != failed_.end() && is_object_lost(failed->second)
         && cache_.state_.health().is_located;
}

const tier_frame* tier_access::need(const frame_address& address) {
  if (const auto held = held_.find(address); held != held_.end()) return held->second.get();
  const auto cached = cache_.by_address_.find(address);
  if (cached == cache_.by_address_.end()) {
    if (const auto failed = failed_.find(address); failed != failed_.end() || timeout_)
      failure_ = tier_unavailable(sentence(failed != failed_.end() ? failed->second : timeout_));
    else
      missing_.insert(address);
    return nullptr;
  }
  const auto entry = cached->second;
  cache_.entries_.splice(cache_.entries_.end(), cache_.entries_, entry);
  if (std::exchange(entry->is_unused, false)) cache_.unused_bytes_ -= entry->bytes;
  return held_.emplace(address, entry->frame).first->second.get();
}

const tier_frame* tier_access::prefetch(const frame_address& address) {
  if (const auto cached = cache_.by_address_.find(address); cached != cache_.by_address_.end())
    return cached->second->frame.get();
  // More would push out what was read ahead before it is used.
  const auto ahead = cache_.unused_bytes_ + (cache_.in_flight_ + 1) * usual_frame_bytes;
  if (cache_.in_flight_ < tier_prefetches_max && ahead <= cache_.bytes_max_ / 3
      && cache_.fetches_.try_emplace(address).second)
    cache_.fetch(address);
  return nullptr;
}

tier_cache::request_id tier_cache::start(request fresh) {
  const auto id = ++last_id_;
  return attempt(id, fresh) ? 0 : id;
}

/// False: the request waits, and has been moved.
bool tier_cache::attempt(request_id id, request& one) {
  one.access.failure_ = caf::error{};
  one.attempt(one.access);
  if (!one.access.is_waiting()) return true;
  if (!objects_ || requests_.size() >= tier_requests_max) {
    one.access.missing_.clear();
    one.access.timeout_ =
      make_error(errc::io_error, objects_ ? "too many reads are waiting; try again"
                                          : "store.tieredStoreFilePath is not set on this replica");
    return attempt(id, one);
  }
  for (const auto& address : one.access.missing_) {
    const auto [waiting, is_new] = fetches_.try_emplace(address);
    waiting->second.insert(id);
    if (is_new) queued_.push_back(address);
  }
  requests_.emplace(id, std::move(one));
  fetch_queued();
  return false;
}

void tier_cache::give_up(request_id id, impatience why) {
  const auto known = requests_.find(id);
  if (known == requests_.end()
      || (why == impatience::if_no_progress
          && (known->second.has_progress || !known->second.access.has_local_result)))
    return;
  const auto found = requests_.extract(known);
  auto& access = found.mapped().access;
  access.timeout_ = make_error(errc::request_timeout, "it did not respond in time");
  if (why != impatience::optional)
    note_failed_read(state_, *access.missing_.begin(), access.timeout_);
  for (const auto& address : std::exchange(access.missing_, {}))
    if (const auto waiting = fetches_.find(address); waiting != fetches_.end())
      waiting->second.erase(id);
  attempt(id, found.mapped());
}

void tier_cache::fetch_queued() {
  for (; !queued_.empty() && in_flight_ < tier_fetches_max; queued_.pop_front())
    if (fetches_.at(queued_.front()).empty())
      fetches_.erase(queued_.front());
    else
      fetch(queued_.front());
}

/// The object store's threads decompress, so that they do it in parallel.
void tier_cache::fetch(const frame_address& address) {
  ++in_flight_;
  ++state_.reads;
  objects_->get(
    address.object, address.at, address.bytes,
    [this, address, post = post_](const caf::expected<byte_block>& bytes) {
      post([this, address, frame = frame_in(address, bytes)] { finish_fetch(address, frame); });
    });
}

void tier_cache::finish_fetch(const frame_address& address, const fetched_frame& frame) {
  --in_flight_;
  const auto waiting = std::move(fetches_.at(address));
  fetches_.erase(address);
  fetch_queued();
  if (frame) {
    state_.read_bytes += address.bytes;
    state_.health().read_succeeded(address);
    insert({address, *frame, (*frame)->memory_bytes(), waiting.empty()});
  } else {
    note_failed_read(state_, address, frame.error());
  }
  for (const auto id : waiting) {
    requests_.at(id).has_progress = true;
    auto& access = requests_.at(id).access;
    if (frame)
      access.held_.emplace(address, *frame);
    else
      access.failed_.emplace(address, frame.error());
    access.missing_.erase(address);
    if (!access.is_waiting()) attempt(id, requests_.extract(id).mapped());
  }
}

void tier_cache::insert(entry fresh) {
  const auto count = [this](const entry& one, std::int64_t sign) {
    bytes_ += sign * one.bytes;
    state_.cache_bytes += sign * one.bytes;
    if (one.is_unused) unused_bytes_ += sign * one.bytes;
  };
  count(fresh, 1);
  const auto added = entries_.insert(entries_.end(), std::move(fresh));
  by_address_.emplace(added->address, added);
  for (; bytes_ > bytes_max_; entries_.pop_front()) {
    count(entries_.front(), -1);
    by_address_.erase(entries_.front().address);
  }
}

} // namespace cafmq
