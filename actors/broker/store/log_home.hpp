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

  /// A log that syncs for each send always waits for the disk.
  virtual void allow_visits(bool allowed) = 0;
  virtual void flush_begins() = 0;
  virtual void flush_ends() = 0;
  /// A lone send is being replicated, so the other replica will soon be heard from.
  virtual void expect_replica() = 0;

protected:
  /// The next message changes files: it may wait for a disk that is quick otherwise.
  virtual void expect_file_work() = 0;
};

} // namespace cafmq
