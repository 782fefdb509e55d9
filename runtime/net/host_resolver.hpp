#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace cafmq {

struct resolved_host {
  int failure = 0;                      ///< as `getaddrinfo` returns it
  std::vector<std::string> addresses{}; ///< numeric, in the order in which to try them
};

/// Asks the system's resolver, and blocks for as long as that takes.
resolved_host look_up_host(const std::string& host);

/// Looks a name up for each dial, so that a machine's new address takes effect at once. While the
/// lookup is slow or fails, it returns the last good addresses. That includes "no such name", which
/// is how glibc reports an outage of DNS if another source follows in nsswitch.conf. Any thread may
/// use it.
class host_resolver {
public:
  using lookup = std::function<resolved_host(const std::string&)>;

  /// `look_up` runs on threads that may outlive the resolver, one per name at most.
  host_resolver(lookup look_up, std::chrono::milliseconds patience);

  /// Waits for longer than the patience only if the name has no last good addresses.
  resolved_host resolve(const std::string& host);

private:
  struct entry {
    std::vector<std::string> last_good;
    std::shared_future<resolved_host> latest;
    std::chrono::steady_clock::time_point started;
  };

  entry join_lookup(const std::string& host);

  const lookup look_up_;
  const std::chrono::milliseconds patience_;
  std::mutex mutex_;
  std::map<std::string, entry> hosts_;
};

} // namespace cafmq
