#pragma once

#include <algorithm>
#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <map>

#include "messages/errors.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

/// Which masters that do not respond to a producer do not respond to the name server either, by
/// `master_probe`. Only such a master counts as gone while the route still shows it.
class silent_masters {
public:
  using time_point = std::chrono::steady_clock::time_point;

  bool is_gone(const broker_name& broker, time_point now) const {
    const auto found = masters_.find(broker);
    return found != masters_.end() && now < found->second.gone_until;
  }

  /// Whether a probe is to be sent now, as the request with this number.
  bool begin_probe(const broker_name& broker, std::uint64_t number, time_point now) {
    auto& one = masters_[broker];
    if (now < one.next_probe) return false;
    one.probe = number;
    one.next_probe = now + response_max;
    return true;
  }

  /// It ignores a request that was not the last probe of a master.
  void take(std::uint64_t number, const caf::expected<send_receipt>& response, time_point now) {
    for (auto& [broker, one] : masters_) {
      if (one.probe != number) continue;
      // Apache's brokers refuse the probe. They find no earlier attempt, so waiting gains nothing.
      const bool is_gone =
        response ? std::ranges::count(response->messages, broker, &stored_message::broker) == 0
                 : response.error().category() == error_category
                     && code_of(response.error()) == errc::system_error;
      one = {0, now + probe_interval, is_gone ? now + result_valid_for : time_point{}};
    }
  }

private:
  static constexpr std::chrono::milliseconds probe_interval{100}, response_max{600},
    result_valid_for{500};

  struct master {
    std::uint64_t probe = 0;
    time_point next_probe{};
    time_point gone_until{};
  };

  std::map<broker_name, master> masters_;
};

} // namespace cafmq
