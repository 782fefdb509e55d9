#pragma once

#include "actors/broker/store/store_contents.hpp"
#include "messages/local_send.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

struct new_key_copies {
  local_send batch;     ///< ordinary; it may be empty
  send_receipt receipt; ///< of the last message that has made a copy needless
};

/// The copies in a batch whose key has no message here that is as new. For the writer, which has
/// published what it stored: unconfirmed messages count, too. Errors: not_supported, without the
/// key index; message_damaged; io_error.
caf::expected<new_key_copies> without_outdated_copies(const store_contents& contents,
                                                      const local_send& copies);

} // namespace cafmq
