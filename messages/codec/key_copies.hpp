#pragma once

#include <caf/expected.hpp>
#include <compare>
#include <optional>
#include <string>
#include <unordered_map>

#include "messages/batch_messages.hpp"
#include "messages/codec/record.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

struct send_batch;

// Copies of the messages of a compacted topic. A copy says when its original was stored, and a
// broker leaves it out if it has a newer message of that key. So copies can be repeated, and
// producers need not pause.

/// `<store time>-<log position>` of the original.
inline constexpr std::string_view key_origin_property = "CAFMQ_KEY_ORIGIN";
/// The producer group that marks a send as such copies. A property could be forwarded by mistake.
inline constexpr std::string_view key_copy_group = "CID_RMQ_SYS_KEY_COPY";

struct key_origin {
  wall_time_ms time = 0;
  std::int64_t position = 0;

  auto operator<=>(const key_origin&) const = default; // NOLINT(modernize-use-nullptr)
};
/// When a message, or the original of a copy, was stored.
key_origin origin_of(const record_view& record);

/// An empty batch of copies.
send_batch key_copies_for(const local_queue& queue);
/// Appends a draft. Error: message_illegal, if its properties have no room for the origin.
caf::expected<void> append_key_copy(byte_block::bytes& drafts, const record_view& record,
                                    key_origin origin);

/// Finds the newest message of each key in a first pass over a topic, so that a second pass copies
/// only these. Of keys beyond the limit, all messages are copied.
class newest_of_keys {
public:
  explicit newest_of_keys(std::size_t keys_max = SIZE_MAX) : keys_max_(keys_max) {}

  void note(const record_view& record);
  /// A message of the target: no older one is copied, nor itself.
  void note_existing(const record_view& record);
  bool is_wanted(const record_view& record) const;

private:
  std::size_t keys_max_;
  std::unordered_map<std::string, key_origin> oldest_wanted_;
};

/// A topic as it was before a complete copy began.
struct key_copy_progress {
  wall_time_ms time = 0;     ///< of its newest message
  std::int64_t messages = 0; ///< the sum of its queues' ends

  bool covers(const key_copy_progress& now) const {
    return now.messages == 0 || (messages == now.messages && time >= now.time);
  }
  std::string text() const { return std::to_string(time) + "-" + std::to_string(messages); }
  /// Nothing is copied yet if the text is malformed.
  static key_copy_progress parse(std::string_view text);
};

} // namespace cafmq
