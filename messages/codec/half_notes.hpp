#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/codec/record.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

// A broker writes down which half messages have ended: a note for many of them. All that it needs
// after a start, or when another member becomes the master, stands in the notes, and they lie
// behind what they speak of. So whatever cuts or copies the log does the same to both.
//
// RocketMQ reads them, too: the tag is `d`, and the body has the queue offsets, separated by
// commas.

struct ended_half {
  queue_offset at;
  transaction_end end = transaction_end::gone; ///< `gone`: RocketMQ does not write which

  bool operator==(const ended_half&) const = default;
};

/// How far all is settled.
struct settled_halves {
  queue_offset halves; ///< half messages before this one have ended
  queue_offset notes;  ///< notes before this one speak of those alone

  bool operator==(const settled_halves&) const = default;
};

/// Most that one note speaks of.
inline constexpr std::size_t halves_of_note_max = 4'096;

/// Appends a note as a draft. Pre: `ended` is not empty, and not too long.
void encode_note(std::vector<std::uint8_t>& out, const std::vector<ended_half>& ended,
                 const settled_halves& settled, wall_time_ms now);

struct half_note {
  std::vector<ended_half> ended;
  std::optional<settled_halves> settled; ///< nullopt: RocketMQ has written the note
};
half_note read_note(const record_view& note);

} // namespace cafmq
