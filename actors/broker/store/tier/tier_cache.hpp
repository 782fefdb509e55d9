#pragma once

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <set>

#include "actors/broker/store/tier/object_store.hpp"
#include "actors/broker/store/tier/tier_format.hpp"

namespace cafmq {

/// Runs a function in the thread of the owner, or never if that has ended. Any thread may call it.
using task_poster = std::function<void(std::function<void()>)>;

using fetched_frame = caf::expected<std::shared_ptr<const tier_frame>>;
/// Errors: that of `bytes`; store_corrupt.
fetched_frame frame_in(const frame_address& address, const caf::expected<byte_block>& bytes);
/// Counts and reports it, unless the object is lost and given up.
void note_failed_read(tier_state& state, const frame_address& address, const caf::error& why);

class tier_cache;

/// One request's view of the cache. A request that lacks a frame returns any result, and is run
/// again when the frame has come or failed. It holds what it has used, so it ends with a cache of
/// any size.
class tier_access {
public:
  explicit tier_access(tier_cache& cache) : cache_(cache) {}

  /// Null: it is being fetched, or cannot be read.
  const tier_frame* need(const frame_address& address);
  /// The same, but the request does not wait, and the cache may decline.
  const tier_frame* prefetch(const frame_address& address);
  bool is_waiting() const { return !missing_.empty(); }
  /// Whether the right location has said that the frame is missing or corrupt.
  bool is_lost(const frame_address& address) const;
  /// Why `need` has last returned null without waiting: service_not_available, or no error.
  const caf::error& failure() const { return failure_; }
  /// The frames so far are not needed any more.
  void release() { held_.clear(); }

  /// How far a search by key has got in its earlier runs.
  struct key_search {
    log_position before{INT64_MAX};
    std::size_t ranges = 0;
    std::map<log_position, byte_block> found;
  };
  key_search search;
  bool has_local_result = false; ///< which is better than a long wait

private:
  friend class tier_cache;

  tier_cache& cache_;
  std::map<frame_address, std::shared_ptr<const tier_frame>> held_;
  std::set<frame_address> missing_;
  std::map<frame_address, caf::error> failed_;
  caf::error failure_;
  caf::error timeout_; ///< no further frame is fetched
};

/// Fetches frames, and keeps the most recently used ones. For one thread, which it never blocks.
class tier_cache {
public:
  using request_id = std::uint64_t;

  /// `objects`: null if no tier is configured.
  tier_cache(std::shared_ptr<object_store> objects, tier_state& state, std::int64_t bytes_max,
             task_poster post)
      : objects_(std::move(objects)), state_(state), bytes_max_(bytes_max), post_(std::move(post)) {
  }

  /// Calls `done` with the result of the first attempt that waits for nothing. Returns 0 if
  /// it has done so already.
  template <class T>
  request_id run(std::function<caf::expected<T>(tier_access&)> attempt,
                 const object_store::callback<T>& done) {
    return start({tier_access{*this}, [done, read = std::move(attempt)](tier_access& access) {
                    auto result = read(access);
                    if (!access.is_waiting()) done(std::move(result));
                  }});
  }
  enum class impatience : std::uint8_t {
    optional,       ///< the caller can do without the tier
    if_no_progress, ///< only a request with a local result, for which nothing has come
    failure,
  };
  /// If the request still waits, it runs once more with the frames that it has.
  void give_up(request_id id, impatience why);

private:
  friend class tier_access;

  struct request {
    tier_access access;
    std::function<void(tier_access&)> attempt;
    bool has_progress = false;
  };
  struct entry {
    frame_address address;
    std::shared_ptr<const tier_frame> frame;
    std::int64_t bytes = 0;
    bool is_unused = false; ///< since it was read ahead
  };

  request_id start(request fresh);
  bool attempt(request_id id, request& one);
  void fetch_queued();
  void fetch(const frame_address& address);
  void finish_fetch(const frame_address& address, const fetched_frame& frame);
  void insert(entry fresh);

  std::shared_ptr<object_store> objects_;
  tier_state& state_;
  std::int64_t bytes_max_;
  task_poster post_;

  std::list<entry> entries_; ///< the least recently used first
  std::map<frame_address, std::list<entry>::iterator> by_address_;
  std::int64_t bytes_ = 0;
  std::int64_t unused_bytes_ = 0;

  request_id last_id_ = 0;
  std::map<request_id, request> requests_;
  std::map<frame_address, std::set<request_id>> fetches_; ///< queued or in flight
  std::deque<frame_address> queued_;
  std::int64_t in_flight_ = 0;
};

} // namespace cafmq
