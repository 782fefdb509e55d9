#pragma once

#include <caf/error.hpp>
#include <cstdint>
#include <memory>

namespace cafmq {

/// Remembers the process that made it. The child of a `fork` has a client's memory, but none of its
/// threads, and its locks may be held for ever.
class process_mark {
public:
  process_mark();
  /// Whether this is a child of that process. It makes no system call.
  bool has_forked() const;

private:
  std::uint32_t forks_;
};

/// What each operation returns in such a child.
caf::error fork_error();

/// Leaks an object whose destructor would wait for a thread that cannot finish.
template <class T>
void abandon(std::unique_ptr<T>& object) {
  [[maybe_unused]] const auto* leaked = object.release();
}

} // namespace cafmq
