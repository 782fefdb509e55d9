#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "messages/controlling.hpp"
#include "messages/name_server.hpp"
#include "messages/replication.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// Knows who is the master of each broker name, who has acknowledged what, and how much of it the
/// slaves have: what brokers say to others tells it.
class duty_watch {
public:
  /// A broker registers. Returns what is new with that: it leads, follows or stands in now.
  std::optional<event> registered(const std::string& process, const register_broker& as);
  /// A controller tells a broker who the master is. That may begin before a name server hears of
  /// it.
  void told(const std::string& process, const reign& now);
  /// A broker answers a send of `to`. Returns an event when another one has become the master since
  /// this one did, without that message. A receipt that it only relays is not its own.
  std::optional<event> acknowledged(const std::string& process, const std::string& to,
                                    const send_receipt& receipt);
  /// A slave asks for more, and says what it has. Returns an event when that is more than before.
  std::optional<event> copies(const std::string& process, const copy_log& next);
  /// The same for a learner, whose copy counts only when it has become the master.
  void learns(const std::string& process, const copy_log& next) {
    copied_[process] = next.from.value;
  }
  /// Who has acknowledged the message at this place of a log, last; empty: unknown.
  std::string acknowledged_by(const std::string& broker, std::int64_t position) const;
  /// What it did is over.
  void ended(const std::string& process) {
    duties_.erase(process);
    reigns_.erase(process);
    received_.erase(process);
  }

private:
  struct duty {
    happening is = happening::follows;
    std::string broker{};
    std::int64_t epoch = 0;

    bool operator==(const duty&) const = default;
  };
  struct office {
    std::string master{};
    std::int64_t epoch = 0;
  };

  std::map<std::string, duty> duties_;         ///< by process
  std::map<std::string, std::int64_t> reigns_; ///< by process: its newest as a master
  std::map<std::string, office> offices_;      ///< by broker name: the newest master
  std::map<std::string, std::int64_t> copied_; ///< by process
  /// By broker name, and where the first message of a send lies.
  std::map<std::string, std::map<std::int64_t, std::string>> receipts_;
  /// By process: the positions and offsets of other brokers' receipts that it has not relayed yet.
  std::map<std::string, std::multiset<std::pair<log_position, queue_offset>>> received_;
};

} // namespace cafmq::scenario
