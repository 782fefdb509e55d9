#include "actors/broker/store/tier/tier_health.hpp"

#include <algorithm>
#include <tuple>

#include "actors/support/log.hpp"

namespace cafmq {

namespace {

constexpr std::size_t lost_objects_max = 1'024;
/// A few stand for an outage.
constexpr std::size_t failed_reads_max = 4;

bool reports_loss(const std::pair<const std::string, tier_health::failed_read>& one) {
  return one.second.is_lost;
}

} // namespace

bool is_object_lost(const caf::error& why) {
  return code_of(why) == errc::message_not_found || code_of(why) == errc::store_corrupt;
}

/// Logs each kind of problem when it begins.
template <class Change>
void tier_health::change(Change apply) {
  const auto kinds = [this] {
    const auto lost = std::ranges::count_if(reads_, reports_loss);
    const bool is_misplaced = failures_.contains(subject::location);
    return std::tuple{is_misplaced, lost > 0,
                      std::ssize(reads_) > lost || failures_.size() > (is_misplaced ? 1U : 0U)};
  };
  const std::lock_guard lock{mutex_};
  const auto [was_misplaced, had_lost, was_failing] = kinds();
  apply();
  has_failed_reads_ = !reads_.empty();
  const auto [is_misplaced, has_lost, is_failing] = kinds();
  if (is_misplaced) {
    if (!was_misplaced) log::warn("tier-misplaced", describe());
  } else if (has_lost) {
    if (!had_lost || was_misplaced) log::warn("tier-object-lost", describe());
  } else if (is_failing) {
    if (!was_failing || had_lost || was_misplaced) log::warn("tier-failed", describe());
  } else if (was_misplaced || had_lost || was_failing) {
    log::info("tier-recovered", "tiered storage works again");
  }
}

void tier_health::set_failure(subject of, const std::string& reason) {
  change([&] {
    if (reason.empty())
      failures_.erase(of);
    else
      failures_[of] = reason;
  });
}

void tier_health::read_failed(const frame_address& address, const caf::error& why) {
  change([&] {
    const bool is_gone = is_object_lost(why);
    const auto known = reads_.find(address.object);
    if (known != reads_.end() && known->second.is_lost) return;
    if (known == reads_.end() && reads_.size() >= (is_gone ? lost_objects_max : failed_reads_max))
      return;
    losses_ += is_gone ? 1 : 0;
    reads_[address.object] = {address, sentence(why), is_gone};
  });
}

/// One intact frame says nothing about a corrupt one.
void tier_health::read_succeeded(const frame_address& address) {
  if (!has_failed_reads_) return;
  change([&] {
    if (const auto known = reads_.find(address.object);
        known != reads_.end() && (!known->second.is_lost || known->second.address == address))
      reads_.erase(known);
  });
}

void tier_health::forget(const std::string& object) {
  change([&] { reads_.erase(object); });
}

std::vector<tier_health::failed_read> tier_health::failed_reads() const {
  const std::lock_guard lock{mutex_};
  std::vector<failed_read> all;
  all.reserve(reads_.size());
  for (const auto& [object, one] : reads_)
    all.push_back(one);
  return all;
}

bool tier_health::is_lost(const std::string& object) const {
  if (!has_failed_reads_) return false;
  const std::lock_guard lock{mutex_};
  const auto known = reads_.find(object);
  return known != reads_.end() && known->second.is_lost;
}

std::string tier_health::problem() const {
  const std::lock_guard lock{mutex_};
  return describe();
}

bool tier_health::has_lost_object() const {
  const std::lock_guard lock{mutex_};
  return !failures_.contains(subject::location) && std::ranges::any_of(reads_, reports_loss);
}

std::string tier_health::describe() const {
  if (failures_.contains(subject::location)) return failures_.at(subject::location);
  std::string text;
  if (const auto lost = std::ranges::find_if(reads_, reports_loss); lost != reads_.end()) {
    const auto more = std::ranges::count_if(reads_, reports_loss) - 1;
    text = "the tier has lost an object: " + lost->second.reason
           + (more > 0 ? " (and " + std::to_string(more) + " more)" : "")
           + ". Put it back, or skip its messages with cafmq config set tieredStoreGiveUp="
           + lost->first + " --broker BROKER";
  }
  const auto failed = std::ranges::find_if_not(reads_, reports_loss);
  if (failures_.empty() && failed == reads_.end()) return text;
  if (!text.empty()) text += "; also, ";
  if (failures_.empty()) return text + "tiered storage cannot be read: " + failed->second.reason;
  return text + "tiered storage is failing, and segments stay on the disk until they are uploaded: "
         + failures_.rbegin()->second;
}

} // namespace cafmq
