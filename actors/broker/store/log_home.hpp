#pragma once

#include <caf/execution_unit.hpp>

namespace caf {
class mailbox_element;
}

namespace cafmq {

/// Where a commit log runs: in a thread that does other work too, as long as it cannot hold that up
/// by waiting for the disk, and else in a thread of its own.
class log_home : public caf::execution_unit {
public:
  /// Before each message to the log.
  void expect(const caf::mailbox_element& message);

  virtual void flush_begins() = 0;
  virtual void flush_ends() = 0;
  /// A lone send is being replicated, so the other replica will soon be heard from.
  virtual void expect_replica() = 0;

protected:
  /// The next message changes files: it may wait for a disk that is quick otherwise.
  virtual void expect_file_work() = 0;
  /// The next message comes from the flusher's thread, and its responses go to the sockets.
  virtual void expect_sync_result() = 0;
};

} // namespace cafmq
