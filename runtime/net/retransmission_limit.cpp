#include "runtime/net/retransmission_limit.hpp"

#include <algorithm>
#include <climits>
#include <condition_variable>
#include <map>
#include <mutex>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <optional>
#include <sys/socket.h>
#include <thread>

#include "actors/support/thread_name.hpp"

namespace cafmq {

namespace {

/// TCP_RTO_MAX_MS, which older headers lack.
constexpr int rto_max_option = 44;
constexpr std::chrono::milliseconds retransmission_interval{1'000};

constexpr std::chrono::milliseconds pacer_period{200};
constexpr std::chrono::milliseconds pacer_lead = retransmission_interval + 2 * pacer_period;

bool set_tcp_time(int socket, int option, std::chrono::milliseconds time) {
  const auto value = static_cast<int>(std::min<std::int64_t>(time.count(), INT_MAX));
  return ::setsockopt(socket, IPPROTO_TCP, option, &value, sizeof value) == 0;
}

} // namespace

/// Without TCP_USER_TIMEOUT the kernel counts retransmissions, and would give up after 15 s.
bool limit_retransmission_interval(int socket, std::chrono::milliseconds patience) {
  return set_tcp_time(socket, rto_max_option, retransmission_interval)
         && set_tcp_time(socket, TCP_USER_TIMEOUT, patience);
}

/// Since Linux 4.19, the next retransmission is no later than the end of TCP_USER_TIMEOUT, which
/// counts from the first one. So a timeout that stays `pacer_lead` ahead bounds the interval and
/// never ends. A peer that only does not read causes no retransmissions.
class retransmission_pacer::poller {
public:
  /// One for the process, while any socket needs it.
  static std::shared_ptr<poller> shared() {
    static std::mutex mutex;
    static std::weak_ptr<poller> current;
    const std::lock_guard lock{mutex};
    auto result = current.lock();
    if (!result) current = result = std::make_shared<poller>();
    return result;
  }

  ~poller() {
    {
      const std::lock_guard lock{mutex_};
      is_stopping_ = true;
    }
    stopping_.notify_one();
    thread_.join();
  }

  void add(int socket, std::chrono::milliseconds patience) {
    const std::lock_guard lock{mutex_};
    sockets_[socket] = {patience};
  }

  void remove(int socket) {
    const std::lock_guard lock{mutex_};
    sockets_.erase(socket);
  }

private:
  struct entry {
    std::chrono::milliseconds patience{};
    std::optional<std::chrono::steady_clock::time_point> retransmits_since{};
    bool is_paced = false;
  };

  static void pace(int socket, entry& known) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return;
    if (info.tcpi_retransmits == 0) {
      if (known.is_paced) set_tcp_time(socket, TCP_USER_TIMEOUT, {});
      known = {known.patience};
      return;
    }
    const auto now = std::chrono::steady_clock::now();
    if (!known.retransmits_since) known.retransmits_since = now;
    // The first interval is short anyway, and one lost packet is no partition.
    if (info.tcpi_retransmits < 2) return;
    const auto elapsed =
      std::chrono::duration_cast<std::chrono::milliseconds>(now - *known.retransmits_since);
    known.is_paced =
      set_tcp_time(socket, TCP_USER_TIMEOUT, std::min(elapsed + pacer_lead, known.patience));
  }

  void run() {
    name_this_thread("retransmission");
    std::unique_lock lock{mutex_};
    while (!stopping_.wait_for(lock, pacer_period, [this] { return is_stopping_; }))
      for (auto& [socket, known] : sockets_)
        pace(socket, known);
  }

  std::mutex mutex_;
  std::condition_variable stopping_;
  bool is_stopping_ = false;
  std::map<int, entry> sockets_;
  std::thread thread_{[this] { run(); }};
};

retransmission_pacer::retransmission_pacer(int socket, std::chrono::milliseconds patience)
    : socket_(socket), poller_(poller::shared()) {
  poller_->add(socket, patience);
}

retransmission_pacer::~retransmission_pacer() { poller_->remove(socket_); }

} // namespace cafmq
