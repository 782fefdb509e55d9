#pragma once

#include "messages/codec/record.hpp"
#include "messages/replication.hpp"

namespace cafmq {

/// Where a log ends once it has appended `piece`. The head of a blank stands for all of it.
inline log_position end_of(const log_piece& piece) {
  const auto first = check_record(piece.bytes.span());
  const bool is_blank = !piece.is_damaged && first.kind == record_kind::blank;
  return piece.from + (is_blank ? first.size : std::ssize(piece.bytes.span()));
}

} // namespace cafmq
