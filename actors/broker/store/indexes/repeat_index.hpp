#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "actors/broker/shared/held_keys.hpp"
#include "actors/broker/store/indexes/position_table.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

class segmented_log;

/// Under which name a record is found.
enum class repeat_name : std::uint8_t {
  id,       ///< its unique key and body, while a retry may come
  key,      ///< the deduplication key that it holds
  half_key, ///< that of a half message, which holds it only when it is committed
  recall,   ///< the timer that it recalls
  referral, ///< the key that another broker may hold
};
std::uint64_t repeat_hash(repeat_name name, std::string_view topic, std::string_view value);
/// With the body, because an application can give many messages one id.
std::uint64_t id_hash_of(const record_view& record);

/// The records with a `repeat_mark` that still counts (decision 0050). It is in memory, and follows
/// from the log alone, so each replica has it. Only the writer uses it.
class repeat_index {
public:
  /// For each record of the log. One that is taken back may stay: what is found must be checked.
  void add(const record_view& record);
  /// Adds the records from `from` to `end`.
  void load(const segmented_log& log, log_position from, log_position end);
  /// Until `truncate`, `first_to_load` does not lie behind `end`.
  void expect_truncation(log_position end) { expected_end_ = end; }
  void truncate(log_position end);
  /// Call it regularly, with a time that the log confirms.
  void expire(wall_time_ms now);

  const position_table& ids() const { return ids_; }
  /// With half messages, recalls and referrals.
  const position_table& keys() const { return keys_; }
  /// Whether the first attempt of a marked repeat may still arrive, from an old connection.
  bool expects_late_attempt(wall_time_ms now) const { return now < late_attempts_until_; }
  bool may_have_halves(wall_time_ms now) const { return now < halves_until_; }

  // Where the first such record lies; the maximum: there is none.
  log_position first_id() const { return id_spans_.first(); }
  log_position first_key() const { return key_spans_.first(); }
  /// Where the next start must begin to `load`, if that is before the end of the log.
  log_position first_to_load() const { return std::min({first_id(), first_key(), expected_end_}); }
  std::shared_ptr<const held_keys> shared() const { return shared_; }

private:
  /// The marked records of the log, about a second of them at a time.
  class span_list {
  public:
    void add(const record_view& record, wall_time_ms until);
    void truncate(log_position end);
    void expire(wall_time_ms now);
    log_position first() const {
      return spans_.empty() ? log_position{INT64_MAX} : spans_[0].first;
    }

  private:
    struct span {
      log_position first;
      wall_time_ms begun = 0;
      wall_time_ms until = 0;
    };
    std::deque<span> spans_;
  };

  void add_key(const record_view& record, wall_time_ms until);

  position_table ids_, keys_;
  span_list id_spans_, key_spans_;
  log_position expected_end_{INT64_MAX};
  wall_time_ms keys_until_ = 0, halves_until_ = 0, late_attempts_until_ = 0;
  std::shared_ptr<held_keys> shared_ = std::make_shared<held_keys>();
  // What `shared_` was told last.
  std::string told_topic_;
  wall_time_ms told_until_ = 0;
};

} // namespace cafmq
