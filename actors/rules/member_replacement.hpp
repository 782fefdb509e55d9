#pragma once

namespace cafmq {

/// A connection joins a group with a client id that another connection holds.
struct rival_join {
  /// A proxy repeats an old heartbeat, and the client may have left that connection since.
  bool is_replayed = false;
  bool was_replaced = false;       ///< this connection has lost the client id before
  bool holder_is_replayed = false; ///< the holder's client has sent nothing since such a join
};

/// The later connection wins, and the earlier one does not take the id back: two processes with one
/// id would never stop. But a join of the client itself always beats a replayed one.
inline bool replaces_holder(const rival_join& join) {
  if (join.is_replayed != join.holder_is_replayed) return join.holder_is_replayed;
  return !join.was_replaced;
}

} // namespace cafmq
