#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "messages/ids.hpp"

namespace cafmq {

/// What the broker and this member have told each other of the group's offset in one queue.
class commit_ledger {
public:
  /// The broker says what it has. True when that is further than anything this member knows of:
  /// somebody else has consumed meanwhile. Then a commit of this member from before may still be on
  /// its way and take that back, so where it is now is due once more.
  bool told(queue_offset at) {
    bool is_news = at > furthest_;
    if (is_news) chosen_.reset();
    if (is_news) confirm_start();
    furthest_ = std::max(furthest_, at);
    arrived_ = at;
    if (is_news || sent_ != at) sent_ = no_offset; // another offset may be on its way there
    return is_news;
  }
  /// A commit is on its way.
  void sent(queue_offset at) {
    furthest_ = std::max(furthest_, at);
    sent_ = at;
    start_.reset();
    if (unconfirmed_start_) unconfirmed_start_ = at;
  }
  /// The broker has it.
  void arrived(queue_offset at) { arrived_ = at; }
  /// The last commit may be lost: it is due again.
  void lost() {
    sent_ = no_offset;
    if (unconfirmed_start_) start_ = unconfirmed_start_;
    if (chosen_ && arrived_ != chosen_->at) chosen_.reset();
  }

  bool is_due(queue_offset at) const { return sent_ != at; }
  bool has_arrived(queue_offset at) const { return arrived_ == at; }
  queue_offset furthest() const { return furthest_; }

  /// The start rule has chosen where the group begins. That is committed before anything is
  /// consumed: a member that dies before its first commit would leave its heir to choose anew, and
  /// to skip what came meanwhile.
  void chose(queue_offset start) {
    if (!is_held(start)) start_ = start;
  }
  /// A chosen start that no commit has told the broker yet.
  const std::optional<queue_offset>& start() const { return start_; }
  /// The chosen start is due again after each loss, until the broker responds to a commit.
  void await_start() { unconfirmed_start_ = start_; }
  bool awaits_start() const { return unconfirmed_start_.has_value(); }
  void confirm_start() {
    if (std::exchange(unconfirmed_start_, std::nullopt)) start_.reset();
  }

  /// The program commits `at` itself, while everything before `consumed` is consumed. The
  /// consumer's own commits must not take that back: they go on when it has consumed what lies
  /// before `at`. An offset that repeats consumed messages stands until `release`.
  void hold(queue_offset at, queue_offset consumed) {
    sent(at);
    confirm_start();
    chosen_ = {at, at < consumed ? queue_offset{INT64_MAX} : at};
  }
  void release() { chosen_.reset(); }
  /// The consumer may not commit `at` by itself.
  bool is_held(queue_offset at) const { return chosen_ && at <= chosen_->holds_until; }

  /// A program that waits for its commit is told once of an offset that cannot be sent: a broker
  /// that never comes back must not fail all later commits.
  bool leave_out(queue_offset at) { return std::exchange(left_out_, at) != at; }

private:
  struct choice {
    queue_offset at;
    queue_offset holds_until;
  };

  queue_offset furthest_ = no_offset;
  queue_offset sent_ = no_offset; ///< over the present link
  queue_offset arrived_ = no_offset;
  std::optional<queue_offset> start_;
  std::optional<queue_offset> unconfirmed_start_;
  queue_offset left_out_ = no_offset;
  std::optional<choice> chosen_; ///< by the program
};

} // namespace cafmq
