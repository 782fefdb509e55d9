#pragma once

#include <map>
#include <string>
#include <vector>

#include "actors/support/ports.hpp"
#include "runtime/testing/scenario/story.hpp"
#include "runtime/testing/simulation/faulty_directory.hpp"

namespace cafmq::scenario {

using stored_file = simulation::faulty_directory::file_copy;
using store_copy = std::map<std::string, stored_file>; ///< by path
/// The simulator keeps metadata files apart from the disk. This prefix marks them in a copy.
inline constexpr std::string_view metadata_mark = ":";

/// The files of stopped nodes, simulated or real.
class store_files {
public:
  virtual ~store_files() = default;
  virtual store_copy copy_of(const std::string& node) = 0;
  virtual void put(const std::string& node, const std::string& path,
                   const stored_file& content) = 0;
  virtual void erase(const std::string& broker, const std::string& path) = 0;
  virtual void wipe(const std::string& node) = 0;
};

/// Backups of stopped nodes, and the steps that damage single files of a store. Metadata files have
/// their paths of a real store, below `config/`.
class store_steps {
public:
  /// `files` must outlive it.
  explicit store_steps(store_files& files) : files_(files) {}

  void back_up(const std::string& node);
  void restore(const std::string& node);
  /// The same on the same disk, so that the store does not notice it.
  void roll_back(const std::string& broker);
  /// Deletes, empties, truncates or reverts files. Returns their paths; none if nothing changed.
  std::vector<std::string> damage(const step& what, const std::string& broker,
                                  const random_source& random);
  /// Undoes the damage to the files that the error of a refused start names, as an operator would.
  /// False if it names none.
  bool put_back(const std::string& broker, const std::string& error);
  void forget_damage(const std::string& broker) { originals_.erase(broker); }

private:
  store_files& files_;
  std::map<std::string, store_copy> backups_;
  std::map<std::string, store_copy> originals_; ///< of files that were damaged since the last start
};

} // namespace cafmq::scenario
