#include "actors/broker/store/tier/tier_cache.hpp"

#include <new>
#include <utility>

namespace cafmq {

namespace {

constexpr std::int64_t tier_fetches_max = 32;
/// The other fetches are left for requests that wait.
constexpr std::int64_t tier_prefetches_max = 24;
constexpr std::size_t tier_requests_max = 32'768;
constexpr std::int64_t usual_frame_bytes = std::int64_t{1024} * 1024;

caf::error tier_unavailable(const std::string& reason) {
  return make_error(errc::service_not_available, "tiered storage cannot be read: " + reason);
}

caf::expected<std::shared_ptr<const tier_frame>>
decode_response(const frame_address& address, const caf::expected<byte_block>& bytes) {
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

} // namespace

const tier_frame* tier_access::need(const frame_address& address) {
  if (const auto held = held_.find(address); held != held_.end()) return held->second.get();
  const auto cached = cache_.by_address_.find(address);
  if (cached == cache_.by_address_.end()) {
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
  one.attempt(one.access);
  if (!one.access.is_waiting()) return true;
  if (!objects_ || requests_.size() >= tier_requests_max) {
    one.fail(tier_unavailable(objects_ ? "too many reads are waiting; try again"
                                       : "store.tieredStoreFilePath is not set on this replica"));
    return true;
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

void tier_cache::give_up(request_id id, const std::string& reason) {
  const auto found = requests_.extract(id);
  if (found.empty()) return;
  for (const auto& address : found.mapped().access.missing_)
    if (const auto waiting = fetches_.find(address); waiting != fetches_.end())
      waiting->second.erase(id);
  found.mapped().fail(tier_unavailable(reason));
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
  objects_->get(address.object, address.at, address.bytes,
                [this, address, post = post_](const caf::expected<byte_block>& bytes) {
                  post([this, address, frame = decode_response(address, bytes)] {
                    finish_fetch(address, frame);
                  });
                });
}

void tier_cache::finish_fetch(const frame_address& address, const fetched_frame& frame) {
  --in_flight_;
  const auto waiting = std::move(fetches_.at(address));
  fetches_.erase(address);
  fetch_queued();
  if (!frame) {
    ++state_.failures;
    for (const auto id : waiting)
      give_up(id, sentence(frame.error()));
    return;
  }
  state_.read_bytes += address.bytes;
  insert({address, *frame, (*frame)->memory_bytes(), waiting.empty()});
  for (const auto id : waiting) {
    auto& access = requests_.at(id).access;
    access.held_.emplace(address, *frame);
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
