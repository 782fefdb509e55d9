#include "actors/support/thread_name.hpp"

#include <mutex>
#include <pthread.h>
#include <set>
#include <string>

namespace cafmq {

namespace {

struct thread_names {
  std::mutex mutex;
  std::set<std::string> in_use;
};

/// Never destroyed, because detached threads can outlive main().
thread_names*& all_thread_names() {
  static auto* names = [] {
    // The child of a fork has none of these threads, and one of them may hold the mutex.
    pthread_atfork(nullptr, nullptr, [] { all_thread_names() = new thread_names; });
    return new thread_names;
  }();
  return names;
}

/// Frees the name when its thread exits.
struct held_thread_name {
  std::string text;

  ~held_thread_name() {
    auto& names = *all_thread_names();
    const std::lock_guard lock{names.mutex};
    names.in_use.erase(text);
  }
};

} // namespace

void name_this_thread(std::string_view name) {
  constexpr std::size_t length_max = 15;
  thread_local held_thread_name own;
  auto& names = *all_thread_names();
  const std::lock_guard lock{names.mutex};
  names.in_use.erase(own.text);
  own.text = name.substr(0, length_max);
  for (int number = 2; !names.in_use.insert(own.text).second; ++number) {
    const auto suffix = '.' + std::to_string(number);
    own.text = std::string{name.substr(0, length_max - suffix.size())} + suffix;
  }
  pthread_setname_np(pthread_self(), own.text.c_str());
}

} // namespace cafmq
