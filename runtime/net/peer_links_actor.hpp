#pragma once

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/atom.hpp>
#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "runtime/net/address_lifetime.hpp"
#include "runtime/net/call_after_actor.hpp"
#include "runtime/net/dial_backoff.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

/// The links to the servers of one role, as part of a connector's state.
///
/// CAF keeps one connection per process, and closes a second one after its handshakes. So a known
/// link is used again if its process responds on it. An open connection alone proves nothing: it
/// outlasts a lost machine, whose address may belong to a new process by now.
template <class Link>
class peer_links {
public:
  using on_link = std::function<void(const caf::expected<Link>&)>;
  using on_dialed = std::function<void(const caf::expected<Link>&, const std::string& ip)>;
  using dialer = std::function<void(const std::string&, const on_dialed&)>;
  /// Finds out whether the address still resolves to `ip`.
  using resolver = std::function<void(const std::string& ip, const std::function<void(bool)>&)>;

  /// The caller makes one call at a time for an `address`.
  template <class Self>
  void connect(Self self, const std::string& address, const dialer& dial, const resolver& resolve,
               const on_link& then) {
    const auto now = self->clock().now();
    if (peers_.size() > peers_max)
      std::erase_if(peers_, [](const auto& one) { return !one.second.redial; });
    auto& known = peers_[address];
    const auto redial = [=, this] { dial_now(self, address, dial, then); };
    const auto check = known.link ? known.lifetime.due_check(address, now) : address_check::dial;
    if (check == address_check::none) return probe(self, address, redial, then);
    if (check == address_check::lookup)
      return resolve(known.ip, [=, this](bool is_unchanged) {
        auto& later = peers_[address];
        if (!is_unchanged || !later.link) return redial();
        later.lifetime.resolved = now;
        probe(self, address, redial, then);
      });
    const auto pause = known.backoff.pause_left(now);
    pause.count() > 0 ? call_after(self, pause, redial) : redial();
  }

  /// For each down message, because CAF does not fail the probes of a lost process.
  void forget(const caf::actor_addr& server) {
    for (auto& [address, known] : peers_) {
      if (!known.link || known.link->handle.address() != server) continue;
      known.link.reset();
      if (const auto redial = end_probe(address, known.probe_number)) redial();
    }
  }

  /// For the connector's exit.
  void clear() { peers_.clear(); }

private:
  static constexpr std::chrono::milliseconds probe_limit{500};
  static constexpr std::size_t peers_max = 10'000;

  struct peer {
    std::optional<Link> link;
    std::string ip; ///< that the dial reached
    address_lifetime lifetime;
    dial_backoff backoff;
    std::uint64_t probe_number = 0;
    std::function<void()> redial; ///< set while a probe is open
  };

  /// CAF responds to this request for every actor, so servers of all releases do.
  template <class Self>
  void probe(Self self, const std::string& address, const std::function<void()>& redial,
             const on_link& then) {
    auto& known = peers_.at(address);
    const auto number = known.probe_number = ++probes_;
    known.redial = redial;
    const auto link = known.link.value_or(Link{});
    self->demonitor(link.handle.address()); // monitors would add up
    self->monitor(link.handle);
    self
      ->request(caf::actor_cast<caf::actor>(link.handle), probe_limit, caf::sys_atom_v,
                caf::get_atom_v, std::string{"info"})
      .then(
        [=, this](caf::ok_atom, const std::string&, const caf::strong_actor_ptr&,
                  const std::string&) {
          if (end_probe(address, number)) then(link);
        },
        [=, this](const caf::error&) {
          if (end_probe(address, number)) redial();
        });
  }

  /// Null: that probe has ended before.
  std::function<void()> end_probe(const std::string& address, std::uint64_t number) {
    const auto known = peers_.find(address);
    if (known == peers_.end() || known->second.probe_number != number) return nullptr;
    return std::exchange(known->second.redial, nullptr);
  }

  void dial_now(caf::scheduled_actor* self, const std::string& address, const dialer& dial,
                const on_link& then) {
    peers_[address].link.reset();
    const auto started = self->clock().now();
    dial(address, [=, this](const caf::expected<Link>& link, const std::string& ip) {
      auto& known = peers_[address];
      if (link) {
        known.link = *link;
        known.ip = ip;
        known.lifetime.dialed = known.lifetime.resolved = self->clock().now();
        known.backoff = {};
      } else {
        known.backoff.record_failure(started, self->clock().now(), random_());
      }
      then(link);
    });
  }

  std::map<std::string, peer> peers_; // by address
  std::uint64_t probes_ = 0;
  random_source random_ = system_random();
};

} // namespace cafmq
