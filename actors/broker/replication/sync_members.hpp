#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "messages/controlling.hpp"
#include "messages/copying.hpp"

namespace cafmq {

/// Which members a master under controllers waits for, and what it asks the controllers to change.
///
/// A member that may count as in sync is waited for: before the controllers are asked to add it,
/// and after they are asked to drop it, until they have agreed. So each that could become the
/// master has everything that was acknowledged.
class sync_members {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// This broker leads in `now_agreed`. Members that are in sync by it get `patience` to come.
  void begin(reign now_agreed, std::string own_copy_id, time_point patience);
  /// The controllers tell what they have agreed on. True: it is news.
  bool learn(const reign& now_agreed);
  /// The controllers tell who of them does not live: nobody has patience with these.
  void miss(std::vector<std::int64_t> gone) { gone_ = {gone.begin(), gone.end()}; }
  /// The log source tells who has caught up.
  void see(copies_changed news) { copies_ = std::move(news); }

  /// What the controllers have to be asked for. `waited_for` must be in force before.
  std::optional<change_in_sync> next_change(time_point now);
  /// That question was answered, or will not be.
  void settle() { is_asking_ = false; }

  /// Without the master, sorted.
  std::vector<std::int64_t> waited_for() const;
  const reign& agreed() const { return agreed_; }

private:
  reign agreed_;
  std::string own_copy_id_;
  time_point patience_{};
  std::set<std::int64_t> gone_;
  copies_changed copies_;
  bool is_asking_ = false;
  /// A change that was asked for, and may have been agreed on: these may be in sync by it.
  std::set<std::int64_t> maybe_;
  change_in_sync asked_{};
  /// The disks by which the members in sync are known. Empty: not known in this reign yet.
  std::vector<std::string> agreed_copy_ids_;
};

} // namespace cafmq
