#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace cafmq {

/// Counts the bytes that a broker has read from its log and still holds. The size of a read is
/// known only afterwards, so readers ask `is_exhausted` first, and each can exceed the limit once.
/// Copies share the count. Thread-safe.
class read_budget {
public:
  /// Less is not worth an allocation: a request takes about as much.
  static constexpr std::size_t counted_bytes_min = 4'096;

  /// Without a limit.
  read_budget() = default;
  /// `unsent` returns the bytes that count without a charge, because they are serialized.
  explicit read_budget(std::size_t bytes_max, std::function<std::size_t()> unsent = {})
      : bytes_max_(bytes_max), used_(std::make_shared<counter>(0)), unsent_(std::move(unsent)) {}

  bool is_exhausted() const { return used_ && *used_ + (unsent_ ? unsent_() : 0) >= bytes_max_; }

  /// The bytes count until the last copy of the result is gone.
  std::shared_ptr<void> charge(std::size_t bytes) const {
    if (!used_ || bytes < counted_bytes_min) return nullptr;
    *used_ += bytes;
    return {used_.get(), [used = used_, bytes](void*) { *used -= bytes; }};
  }

  /// For a response with `records` and `charge`.
  template <class Response>
  Response charged(Response response) const {
    response.records.charge = charge(response.records.size());
    return response;
  }

private:
  using counter = std::atomic<std::size_t>;

  std::size_t bytes_max_ = 0;
  std::shared_ptr<counter> used_;
  std::function<std::size_t()> unsent_;
};

struct read_budgets {
  read_budget responses;  ///< until their receiver has handled them; further reads wait
  read_budget read_ahead; ///< that groups keep for later pops; beyond it they read again
};

} // namespace cafmq
