#pragma once

#include <caf/error.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"
#include "messages/local_reads.hpp"

namespace cafmq {

/// Which members of a group subscribe to which lite topics. A member's set outlives its connection,
/// because a client that moves to another proxy repeats the set only every 30 s.
class lite_subscriptions {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::size_t total_max = 200'000;
  static constexpr std::size_t members_max = 10'000;
  static constexpr std::chrono::seconds silence_max{120};

  /// Pre: `check_lite_sync` accepts it. Error: system_busy; nothing has changed then.
  caf::error sync(const local_lite_sync& request, time_point now);

  /// A pop is a sign of life. False: the member's proxy has another set than this table.
  bool hear(const client_id& client, std::uint64_t revision, time_point now);
  /// The lite topics that other members have taken from this one since the last call.
  std::vector<std::string> take_displaced(const client_id& client);

  /// Null: it has none.
  const std::set<client_id>* subscribers(std::string_view name) const;

  void remove(const client_id& client);
  /// Removes the members that have been silent for `silence_max`.
  void expire(time_point now);

private:
  using name_set = std::set<std::string, std::less<>>;

  struct member {
    name_set names;
    name_set displaced;
    std::optional<std::uint64_t> revision = 0; ///< nothing: it matches no set of the proxy
    time_point heard{};
  };

  caf::error check_room(const local_lite_sync& request, const name_set& named) const;
  void subscribe(const local_lite_sync& request, const std::string& name);
  void unsubscribe(const client_id& client, const std::string& name);
  void displace(const client_id& client, const std::string& name);

  std::map<client_id, member> members_;
  std::map<std::string, std::set<client_id>, std::less<>> subscribers_;
  std::size_t total_ = 0;
};

} // namespace cafmq
