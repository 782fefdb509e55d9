#pragma once

#include <caf/atom.hpp>
#include <caf/error.hpp>

namespace cafmq {

/// The exit reason of the actors that stand for a remoting client, when a server has ended the
/// connection and not the client. Its listeners may still run, so it keeps its locks.
inline caf::error client_cut_off() { return {1, caf::atom("cut_off")}; }

/// What such an actor exits with, when the one before it has exited with `reason`.
inline caf::error cut_off_or_normal(const caf::error& reason) {
  return reason == client_cut_off() ? reason : caf::error{};
}

} // namespace cafmq
