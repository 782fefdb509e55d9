#include "runtime/net/host_resolver.hpp"

#include <array>
#include <memory>
#include <netdb.h>
#include <pthread.h>
#include <system_error>
#include <thread>
#include <utility>

namespace cafmq {

namespace {

constexpr std::size_t resolved_hosts_max = 10'000;

} // namespace

resolved_host look_up_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  resolved_host result{::getaddrinfo(host.c_str(), nullptr, &hints, &found)};
  if (result.failure != 0) return result;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> guard{found, ::freeaddrinfo};
  std::array<char, NI_MAXHOST> text{};
  for (const auto* one = found; one != nullptr; one = one->ai_next)
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST)
        == 0)
      result.addresses.emplace_back(text.data());
  return result;
}

host_resolver::host_resolver(lookup look_up, std::chrono::milliseconds patience)
    : look_up_(std::move(look_up)), patience_(patience) {}

resolved_host host_resolver::resolve(const std::string& host) {
  const auto known = join_lookup(host);
  if (!known.latest.valid()) return look_up_(host);
  if (!known.last_good.empty()
      && (known.latest.wait_until(known.started + patience_) != std::future_status::ready
          || known.latest.get().addresses.empty()))
    return {0, known.last_good};
  return known.latest.get();
}

/// Starts a lookup unless one is running. The result has none if no thread can be started.
host_resolver::entry host_resolver::join_lookup(const std::string& host) {
  const std::lock_guard lock{mutex_};
  if (hosts_.size() > resolved_hosts_max) hosts_.clear();
  auto& known = hosts_[host];
  if (known.latest.valid()) {
    if (known.latest.wait_for(std::chrono::seconds{0}) != std::future_status::ready) return known;
    if (const auto& ended = known.latest.get(); !ended.addresses.empty())
      known.last_good = ended.addresses;
  }
  // It shares nothing but its result, so nobody has to wait for it at exit.
  std::packaged_task<resolved_host()> task{[look_up = look_up_, host] {
    pthread_setname_np(pthread_self(), "resolver");
    return look_up(host);
  }};
  known.latest = task.get_future().share();
  known.started = std::chrono::steady_clock::now();
  try {
    std::thread{std::move(task)}.detach();
  } catch (const std::system_error&) {
    known.latest = {};
  }
  return known;
}

} // namespace cafmq
