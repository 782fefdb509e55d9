#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <span>

#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// Puts sound records in the place of damaged bytes, as another copy of the log has them, or the
/// head of the blank that ends a file; on the disk when it returns, so that their messages can be
/// read again. The answer is where the place ends. For the writer of the store, between bursts.
/// They may be a part of what is damaged. Messages whose queue has begun again since are set aside.
/// Errors: message_not_found when no damage is known at
/// `at`; message_illegal when `records` are not whole, of that place, and no longer than the
/// damage; io_error.
caf::expected<log_position> heal(store_contents& contents, log_position at,
                                 std::span<const std::uint8_t> records);

} // namespace cafmq
