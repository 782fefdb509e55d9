#include "actors/broker/topics/topic_journal.hpp"

#include <cassert>

namespace cafmq {

topic_journal::ticket topic_journal::submit(topic_change change) {
  waiting_.emplace_back(next_ticket_, std::move(change));
  return next_ticket_++;
}

topic_journal::save topic_journal::begin_save(wall_time_ms now) {
  save result;
  if (!is_due()) return result;
  std::vector<topic_change> changes;
  changes.reserve(waiting_.size());
  for (const auto& [id, change] : waiting_)
    changes.push_back(change);
  const auto before = table_.excerpt(changes);
  auto staged = before;
  std::vector<outcome> outcomes;
  for (auto& [id, change] : std::exchange(waiting_, {})) {
    auto topic = staged.apply(change, now);
    outcomes.push_back({id, std::move(change), std::move(topic)});
  }
  if (is_saved_ && staged.version() == table_.version()) {
    table_.take_settings(staged);
    result.outcomes = std::move(outcomes);
    return result;
  }
  result.changes = staged_changes_ = staged.changes_since(before);
  staged_ = std::move(staged);
  settled_ = std::move(outcomes);
  if (!is_saved_) {
    auto whole = table_;
    whole.apply(staged_changes_);
    result.whole = whole.all();
  }
  return result;
}

std::vector<topic_journal::outcome> topic_journal::end_save(const caf::error& failure) {
  assert(staged_);
  auto outcomes = std::exchange(settled_, {});
  if (failure) {
    for (auto& one : outcomes)
      if (one.topic) one.topic = failure;
  } else {
    table_.apply(staged_changes_);
    table_.take_settings(*staged_);
    is_saved_ = true;
  }
  staged_.reset();
  return outcomes;
}

} // namespace cafmq
