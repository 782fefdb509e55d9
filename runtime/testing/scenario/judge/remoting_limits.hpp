#pragma once

#include <cstdint>

#include "runtime/testing/scenario/judge/evidence.hpp"

namespace cafmq::scenario {

// What the remoting protocol cannot guarantee. These are the only exceptions that the checkers make
// for it, and none applies to native clients alone. docs/internals/allowances.md lists them.

/// The exits and failovers of brokers and proxies while the send was in flight. A remoting resend
/// looks like a first send, so each can leave a copy.
int interruptions(const evidence& seen, const message_fate& message);

/// Whether a rebalance in `from`..`to` may redeliver messages. A concurrent consumer starts on a
/// queue without waiting for the last commit of the previous owner.
bool rebalance_may_repeat(const evidence& seen, const audience& group, story_time from,
                          story_time to);

} // namespace cafmq::scenario
