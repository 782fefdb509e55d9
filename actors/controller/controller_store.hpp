#pragma once

#include <caf/expected.hpp>

#include "actors/broker/store/store_directory.hpp"
#include "actors/controller/controller_generation.hpp"
#include "actors/controller/raft/raft_disk.hpp"
#include "actors/controller/reign_register.hpp"
#include "messages/errors.hpp"

// How a controller reads its store at a start. Errors: store_locked, store_corrupt, io_error.

namespace cafmq {

inline constexpr const char* generation_file = "generation";

/// Locks the store. Clears `config.joins` if the controller is a member already.
inline caf::expected<controller_generation> load_generation(store_directory& directory,
                                                            controller_config& config) {
  if (const auto locked = directory.lock(); !locked) return locked.error();
  const auto text = directory.read_small(generation_file);
  if (!text) return text.error();
  const auto first_journal = directory.read_small(controller_generation{}.journal_name());
  if (!first_journal) return first_journal.error();
  config.joins &= !first_journal->has_value();
  const auto& stored = *text;
  if (!stored) return configured_generation(config);
  if (auto generation = read_generation(*stored)) return std::move(*generation);
  return make_error(
    errc::store_corrupt,
    "the file generation in " + directory.description()
      + " is corrupt; delete it, and set controllerJoin=true to get it from the others");
}

/// For a member of `generation`. `table` gets the state with which that has begun.
inline caf::error open_journal(const controller_generation& generation, raft_disk& journal,
                               reign_register& table) {
  if (generation.number > 0 && !table.restore(generation.table))
    return make_error(errc::store_corrupt, "the table of the former controllers is unreadable");
  const auto opened = journal.open();
  return opened ? caf::error{} : opened.error();
}

} // namespace cafmq
