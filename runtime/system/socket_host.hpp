#pragma once

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/execution_unit.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <cstdint>
#include <memory>
#include <vector>

#include "runtime/system/busy_poll.hpp"
#include "runtime/system/client_read_budget.hpp"
#include "runtime/system/link_backlog.hpp"

// The event loops of a node. The main loop has the ports, the native protocol and the broker. With
// several I/O threads, the connections of RocketMQ clients are on client loops, and the sockets of
// native links on link loops. A system that is not a node's has CAF's loop as its only one.

namespace cafmq {

inline constexpr std::uint32_t io_threads_max = 64;

/// What `node.ioThreads` means on a machine with `cores`. With two cores, waking another thread
/// costs more than it gains.
std::uint32_t io_threads_for(std::uint32_t configured, unsigned cores);

/// Takes the place of `config.load<caf::io::middleman>()`. With one I/O thread the main loop does
/// everything. More run beside it.
void load_event_loops(caf::actor_system_config& config, std::uint32_t io_threads,
                      busy_poll polling);

/// The loops of connections and their sessions; none with one I/O thread.
std::vector<caf::io::network::multiplexer*> client_loops(caf::actor_system& system);

/// The loops of native links. They run no session and no handshake, so leases and replicas never
/// wait behind those. The last has no link: it reads the log for replicas.
std::vector<caf::io::network::multiplexer*> link_loops(caf::actor_system& system);

/// The link loop with the fewest links, or else the main loop. Null: `system` has CAF's own loop.
/// The result counts as one link while it lives, and does not own the loop. Any thread may call it.
std::shared_ptr<caf::io::network::multiplexer> acquire_link_loop(caf::actor_system& system);

/// Where actors of `system` run that pass on what comes from sockets: the loop of the calling
/// thread, else the main loop.
caf::execution_unit* home_at_sockets(caf::actor_system& system);

/// Where those actors of `loop` run that may wait for the disk. CAF's own loop waits with them.
caf::execution_unit* disk_home_of(caf::io::network::multiplexer& loop);

/// Null for CAF's own loop.
std::shared_ptr<link_backlog> backlog_of(caf::io::network::multiplexer& loop);

/// Null unless `loop` is the main loop of a node: no other has both clients and links.
client_read_budget* client_budget_of(caf::io::network::multiplexer& loop);

/// Keeps the home of an actor until `system` has ended. Reminders that an actor has sent to itself
/// come after its end, too, and ask its home first.
void keep_until_end(caf::actor_system& system, std::shared_ptr<caf::execution_unit> home);

} // namespace cafmq
