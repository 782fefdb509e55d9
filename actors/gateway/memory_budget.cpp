#include "actors/gateway/memory_budget.hpp"

#include <algorithm>
#include <vector>

namespace cafmq::gateway {

std::size_t memory_budget::default_bytes(std::int64_t usable_memory_bytes) {
  constexpr std::int64_t least = std::int64_t{64} << 20, most = std::int64_t{512} << 20;
  return static_cast<std::size_t>(std::clamp(usable_memory_bytes / 8, least, most));
}

std::size_t memory_budget::connections_for(std::size_t bytes_max,
                                           std::int64_t usable_memory_bytes) {
  return std::max(bytes_max, static_cast<std::size_t>(usable_memory_bytes / 8)) / step_bytes;
}

void memory_budget::count(memory_account& account, std::size_t bytes) {
  used_bytes_ += bytes - std::exchange(account.counted_bytes_, bytes);
  if (bytes == 0)
    counted_.erase(account.id_);
  else
    counted_.try_emplace(account.id_, &account);
}

/// Among accounts of similar size the one that has just grown goes, because it stops at once.
memory_account& memory_budget::choose_victim(memory_account& grown) const {
  std::size_t anonymous_bytes = 0;
  for (const auto& [id, one] : counted_)
    if (!one->is_authenticated_) anonymous_bytes += one->counted_bytes_;
  const auto rank = [&](const memory_account& one) {
    return std::pair{anonymous_bytes > bytes_max_ / 4 && !one.is_authenticated_,
                     one.counted_bytes_ * (&one == &grown ? 2 : 1)};
  };
  return *std::ranges::max_element(counted_, {}, [&](const auto& one) {
            return rank(*one.second);
          })->second;
}

void memory_budget::update(memory_account& changed) {
  std::vector<std::function<void()>> evictions;
  {
    const std::lock_guard lock{mutex_};
    if (changed.is_evicted_) return;
    count(changed, changed.bytes_ / step_bytes * step_bytes);
    while (used_bytes_ > bytes_max_) {
      auto& victim = choose_victim(changed);
      victim.is_evicted_ = true;
      count(victim, 0);
      evictions.push_back(std::move(victim.evict_));
    }
  }
  for (const auto& evict : evictions)
    evict();
}

/// Another thread may be evicting it.
memory_account::~memory_account() {
  budget_->update(*this);
  const std::lock_guard lock{budget_->mutex_};
  budget_->connections_.remove(id_);
  budget_->displacers_.erase(id_);
}

void memory_account::count_connection(const std::string& host, std::function<void()> displace) {
  std::unique_lock lock{budget_->mutex_};
  budget_->displacers_.emplace(id_, std::move(displace));
  const auto victim = budget_->connections_.add(id_, host);
  if (!victim) return;
  const auto displaced = budget_->displacers_.extract(*victim);
  lock.unlock();
  displaced.mapped()();
}

void memory_account::mark_authenticated(std::string_view user) {
  if (is_authenticated_.load(std::memory_order_relaxed)) return;
  const std::lock_guard lock{budget_->mutex_};
  is_authenticated_ = true;
  budget_->connections_.mark_authenticated(id_, std::string{user});
}

void memory_account::replace(std::size_t before, std::size_t after) {
  const auto old = bytes_.fetch_add(after - before);
  if (old / memory_budget::step_bytes != (old + after - before) / memory_budget::step_bytes)
    budget_->update(*this);
}

bool memory_lease::resize(std::size_t bytes) {
  if (!account_) return true;
  if (bytes != bytes_) account_->replace(std::exchange(bytes_, bytes), bytes);
  return !account_->is_evicted();
}

bool memory_lease::try_resize(std::size_t bytes) {
  constexpr std::size_t small_bytes = std::size_t{256} * 1024;
  if (account_ && bytes > bytes_ + small_bytes) {
    const auto& budget = *account_->budget_;
    if (budget.used_bytes() + bytes - bytes_ > budget.bytes_max() / 4 * 3) return false;
  }
  return resize(bytes);
}

} // namespace cafmq::gateway
