#pragma once

#include <caf/result.hpp>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "actors/broker/store/commit_log_actor.hpp"
#include "actors/broker/store/message_store.hpp"

namespace cafmq::writing {

struct commit_log_state;

/// Deletes topics for the commit log actor, with the file work on the file worker. Meanwhile the
/// log takes all records but those that depend on the deletion.
class topic_deleter {
public:
  explicit topic_deleter(commit_log_state& log) : log_(log) {}

  bool is_idle() const { return topics_.empty(); }
  bool is_deleting(std::string_view topic) const { return topics_.contains(topic); }

  /// On a master.
  caf::result<queues_removed> remove(const topic_name& topic);

  /// On a slave: begins the deletions of the piece, and has it appended, now or after them. If one
  /// fails, so do all pieces until `forget_failure`; the master then tells it again.
  caf::result<copy_appended> take_piece(const log_piece& piece);
  void forget_failure() { failure_ = {}; }

private:
  using continuation = std::function<void(const caf::error&)>;
  struct held_piece {
    log_piece piece;
    std::function<void(const caf::expected<copy_appended>&)> respond;
  };

  void run(const topic_deletion& deletion, const continuation& done);
  void on_worker(std::function<caf::expected<void>()> step, const continuation& then);
  void finish(const topic_name& topic);
  bool must_wait(const log_piece& piece) const;
  caf::expected<copy_appended> append(const log_piece& piece);

  commit_log_state& log_;
  std::multiset<std::string, std::less<>> topics_;
  std::deque<held_piece> held_;
  caf::error failure_;
};

} // namespace cafmq::writing
