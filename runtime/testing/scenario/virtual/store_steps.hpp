#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/testing/scenario/story.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// Backups of stopped nodes, and the steps that damage single files of a store. Metadata files have
/// their paths of a real store, below `config/`.
class store_steps {
public:
  /// `cluster` and `of` must outlive it.
  store_steps(simulation::simulated_cluster& cluster, const story& of)
      : cluster_(cluster), story_(of) {}

  void back_up(const std::string& node);
  void restore(const std::string& node);
  /// Deletes, empties, truncates or reverts files. Returns their paths; none if nothing changed.
  std::vector<std::string> damage(const step& what, const std::string& broker,
                                  const random_source& random);
  /// Undoes the damage to the files that the error of a refused start names, as an operator would.
  /// False if it names none.
  bool put_back(const std::string& broker, const std::string& error);
  void forget_damage(const std::string& broker) { originals_.erase(broker); }

private:
  using file_copy = simulation::faulty_directory::file_copy;
  using store_copy = std::map<std::string, file_copy>;

  store_copy copy_of(const std::string& node);
  void put(const std::string& node, const std::string& path, const file_copy& content);
  void erase(const std::string& broker, const std::string& path);

  simulation::simulated_cluster& cluster_;
  const story& story_;
  std::map<std::string, store_copy> backups_;
  std::map<std::string, store_copy> originals_; ///< of files that were damaged since the last start
};

} // namespace cafmq::scenario
