#include <array>
#include <doctest/doctest.h>
#include <functional>
#include <pthread.h>
#include <string>
#include <thread>

#include "actors/support/thread_name.hpp"

namespace thread_name_test {

/// The name that a new thread gets. `meanwhile` runs while that thread lives.
std::string name_of_new_thread(std::string_view name, const std::function<void()>& meanwhile = {}) {
  std::array<char, 16> result{};
  std::thread{[&] {
    cafmq::name_this_thread(name);
    pthread_getname_np(pthread_self(), result.data(), result.size());
    if (meanwhile) meanwhile();
  }}.join();
  return result.data();
}

TEST_CASE("thread_name: living threads have different names, and an exit frees the name") {
  const std::string name = "a-name-that-is-too-long";
  std::string second;
  CHECK(name_of_new_thread(name, [&] { second = name_of_new_thread(name); }) == "a-name-that-is-");
  CHECK(second == "a-name-that-i.2");
  CHECK(name_of_new_thread(name) == "a-name-that-is-");
}

} // namespace thread_name_test
