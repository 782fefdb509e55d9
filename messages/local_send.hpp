#pragma once

#include <caf/error.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <span>

#include "messages/delayed_batches.hpp"
#include "messages/message_carrier.hpp"
#include "messages/message_type.hpp"
#include "messages/producing.hpp"

namespace cafmq {

/// A send with what gateway and broker note of it in their process. Response: `send_receipt`.
struct local_send : send_batch {
  /// Its sender stops waiting then; zero: that is unknown.
  std::chrono::steady_clock::time_point deadline{};
  /// A gateway batches only sends that agree in this.
  delay_class delay = not_delayed;

  std::shared_ptr<void> charge{};                ///< room in memory, given back with the last copy
  std::chrono::steady_clock::time_point taken{}; ///< when it came to the broker
  message_type type = message_type::normal;      ///< of its first message
  /// The broker has accepted these messages before, so today's limits for sends do not apply.
  bool was_accepted = false;
  /// The sender takes any receipt for a confirmation, so every status but SEND_OK is an error.
  bool needs_replicas = false;
  /// With `repeated`: no earlier attempt lies before this position.
  log_position not_before{};
  /// With `repeated`: nothing is stored. Without an earlier attempt, the error is
  /// message_not_found. Unlike `only_finds` it waits for no replica.
  bool only_searches = false;
  /// Of a compacted topic: a message is left out if the store has a newer one of its key.
  bool is_key_copy = false;
  /// Of its message group or lite topic, if the broker has to choose the queue by that.
  std::optional<std::int32_t> key_hash{};
  bool is_placed = false; ///< the broker has chosen `queue`, so the receipt names it
  /// The topic that it was sent to, if that has a size limit. A delayed or half message is stored
  /// in another one first.
  topic_name limited_topic{};
  std::int64_t size_limit_bytes = 0; ///< 0: no limit applies
  bool expires_at_limit = false;     ///< so only what cannot expire counts for a refusal

  std::chrono::seconds key_window{0}; ///< for how long its topic deduplicates; 0: it does not
  bool lists_messages = false;        ///< the receipt has `messages` in any case
  bool only_lists_referrals = false;  ///< with `only_finds`: no copy is looked for
  /// Why the broker accepts no new message. Those that it has stored still get their receipts.
  caf::error refusal{};
  /// Whether other brokers may have to store it, or may have stored it before.
  enum class peer_check : std::uint8_t { open, needed, done };
  peer_check peers = peer_check::open;
};

/// The same batch with only these of its drafts. Pre: `numbers` grow, and are below `count`.
local_send part_of(const local_send& batch, std::span<const std::size_t> numbers);

/// The same without a response.
struct local_oneway {
  local_send batch;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::local_send)
CAFMQ_LOCAL_MESSAGE(cafmq::local_oneway)
