#include "runtime/client/process_mark.hpp"

#include <atomic>
#include <pthread.h>

#include "messages/errors.hpp"

namespace cafmq {

namespace {

std::atomic<std::uint32_t> forks_of_ancestors{0};

} // namespace

process_mark::process_mark() : forks_(forks_of_ancestors) {
  [[maybe_unused]] static const int registered =
    ::pthread_atfork(nullptr, nullptr, [] { ++forks_of_ancestors; });
}

bool process_mark::has_forked() const {
  return forks_ != forks_of_ancestors.load(std::memory_order_relaxed);
}

caf::error fork_error() {
  return make_error(errc::client_closed,
                    "this client was created before fork(), and its threads "
                    "run only in the parent; create a new client in the child");
}

} // namespace cafmq
