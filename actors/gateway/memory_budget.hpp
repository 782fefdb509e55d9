#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "actors/gateway/connection_limit.hpp"

namespace cafmq::gateway {

class memory_account;

/// The memory that all client connections of a node may hold. Thread-safe.
///
/// Beyond it the largest connections are evicted. Making everybody wait instead would let a peer
/// that never completes its requests stop the others.
class memory_budget {
public:
  /// Accounts count in whole steps, so light connections take no lock. Their number is limited.
  static constexpr std::size_t step_bytes = std::size_t{32} * 1024;

  explicit memory_budget(std::size_t bytes_max = SIZE_MAX, std::size_t connections_max = SIZE_MAX)
      : bytes_max_(bytes_max), connections_(connections_max) {}

  /// For node.clientMemoryBytes=0. A request is copied a few times on its way to the log.
  static std::size_t default_bytes(std::int64_t usable_memory_bytes);
  /// A step of the budget for each, or of an eighth of the memory if that is more.
  static std::size_t connections_for(std::size_t bytes_max, std::int64_t usable_memory_bytes);

  std::size_t bytes_max() const { return bytes_max_; }
  std::size_t connections_max() const { return connections_.count_max(); }
  std::size_t used_bytes() const { return used_bytes_; }
  /// Connections should slow down.
  bool is_tight() const { return used_bytes_ > bytes_max_ / 2; }

private:
  friend class memory_account;

  void update(memory_account& changed);
  void count(memory_account& account, std::size_t bytes);
  memory_account& choose_victim(memory_account& grown) const;

  const std::size_t bytes_max_;
  std::atomic<std::size_t> used_bytes_ = 0;
  std::atomic<std::uint64_t> last_id_ = 0;
  std::mutex mutex_;
  std::map<std::uint64_t, memory_account*> counted_; ///< those with a step or more, oldest first
  connection_limit connections_;
  std::map<std::uint64_t, std::function<void()>> displacers_; ///< of `connections_`
};

/// What one connection and its session hold: the sum of their leases. Thread-safe.
class memory_account {
public:
  /// `evict` closes the connection. It is called once, in any thread.
  memory_account(std::shared_ptr<memory_budget> budget, std::function<void()> evict)
      : budget_(std::move(budget)), evict_(std::move(evict)), id_(++budget_->last_id_) {}
  ~memory_account();
  memory_account(const memory_account&) = delete;
  memory_account& operator=(const memory_account&) = delete;

  /// Counts it as a connection. `displace` closes it if there are too many: at most once, in any
  /// thread, and maybe before this call returns.
  void count_connection(const std::string& host, std::function<void()> displace);
  /// Other connections are evicted first, while they hold more than a quarter of the budget.
  void mark_authenticated(std::string_view user = {});
  /// Its owner must start no more work.
  bool is_evicted() const { return is_evicted_; }

private:
  friend class memory_budget;
  friend class memory_lease;

  std::shared_ptr<memory_budget> budget_;
  std::function<void()> evict_;
  std::uint64_t id_;
  std::atomic<std::size_t> bytes_ = 0;
  std::size_t counted_bytes_ = 0; ///< under the budget's lock
  std::atomic<bool> is_authenticated_ = false;
  std::atomic<bool> is_evicted_ = false;

  void replace(std::size_t before, std::size_t after);
};

/// A part of an account, until it is destroyed. Without an account it has no limit.
class memory_lease {
public:
  explicit memory_lease(std::shared_ptr<memory_account> account = nullptr)
      : account_(std::move(account)) {}
  ~memory_lease() { resize(0); }
  memory_lease(const memory_lease&) = delete;
  memory_lease& operator=(memory_lease&& other) noexcept {
    std::swap(account_, other.account_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }

  /// False: the connection is evicted.
  bool resize(std::size_t bytes);
  /// For work that can be refused, because an eviction frees memory only later. False, and no
  /// change: it is large, and would leave less than a quarter of the budget.
  bool try_resize(std::size_t bytes);

private:
  std::shared_ptr<memory_account> account_;
  std::size_t bytes_ = 0;
};

} // namespace cafmq::gateway
