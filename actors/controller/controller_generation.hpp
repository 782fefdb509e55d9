#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/controller_config.hpp"
#include "messages/admin/controller_set.hpp"
#include "messages/operations.hpp"

namespace cafmq {

/// One set of controllers, with a Raft log of its own. The last command of a generation names the
/// next one, which begins with the table as it was then (docs/internals/decisions/0026).
struct controller_generation {
  std::uint64_t number = 0;               ///< 0: the set of the configuration
  std::vector<controller_member> members; ///< Raft numbers them by their places, from 1 on
  /// For each member. Not 0: the process with this nonce was waiting to be added, so it has never
  /// voted in this generation.
  std::vector<std::uint64_t> nonces{};
  std::int64_t first_leader = 0; ///< the id of the member that asks for votes at once
  std::string table{};           ///< an image of the `reign_register`

  bool operator==(const controller_generation&) const = default;

  /// From 1 on; 0: it is no member.
  std::uint64_t place_of(std::int64_t id) const;
  std::vector<std::string> addresses() const;
  std::string journal_name() const;
};

/// Without members for a controller that waits to be added.
controller_generation configured_generation(const controller_config& config);

/// The same bytes are a command of the log, an announcement to other controllers, and a file.
std::string write_generation(const controller_generation& generation);
/// nullopt: the bytes are something else.
std::optional<controller_generation> read_generation(std::string_view bytes);

/// Plans the generation after `now`. `found`: what the controller at each wanted address says.
/// Returns what is wrong as a sentence; empty: `next` is set.
std::string plan_generation(const controller_generation& now, std::int64_t leader,
                            const std::vector<std::string>& addresses,
                            const std::vector<controller_set>& found, controller_generation& next);

} // namespace cafmq
