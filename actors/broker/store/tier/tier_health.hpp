#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "actors/broker/store/tier/tier_format.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// Whether the tier has responded, and the object is missing or corrupt.
bool is_object_lost(const caf::error& why);

/// What is wrong with a replica's tier. Every failure is noted here, which logs it and makes it the
/// store's problem until its cause is gone. For any thread.
class tier_health {
public:
  enum class subject : std::uint8_t {
    location, ///< it is not this log's tier
    check,    ///< the location cannot be examined
    upload,   ///< any step of a master
  };
  struct failed_read {
    frame_address address; ///< one byte, if only the listing has shown the loss
    std::string reason;
    bool is_lost = false;
  };

  /// `reason`: empty if it works.
  void set_failure(subject of, const std::string& reason);
  void read_failed(const frame_address& address, const caf::error& why);
  void read_succeeded(const frame_address& address);
  /// The object is no longer needed.
  void forget(const std::string& object);

  std::vector<failed_read> failed_reads() const;
  bool is_lost(const std::string& object) const;
  /// Grows with each object that is found to be lost.
  std::int64_t losses() const { return losses_; }
  /// A sentence that says what to do; empty: all is well.
  std::string problem() const;
  bool has_lost_object() const;

  /// The last check that got a response has found this log's tier.
  std::atomic<bool> is_located{false};
  /// The location was seen to have the uploads up to this log position.
  std::atomic<std::int64_t> verified_until{0};

private:
  std::string describe() const;
  template <class Change>
  void change(Change apply);

  mutable std::mutex mutex_;
  std::map<subject, std::string> failures_;
  std::map<std::string, failed_read> reads_; ///< by object
  std::atomic<bool> has_failed_reads_{false};
  std::atomic<std::int64_t> losses_{0};
};

} // namespace cafmq
