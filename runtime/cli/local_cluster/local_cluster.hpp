#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "config/client_config.hpp"

namespace cafmq::program {

/// The *.json files of a deployment, sorted. Throws command_failed (wrong_use).
std::vector<std::filesystem::path> configuration_files_in(const std::string& folder);

/// The nodes that a folder of configuration files describes, all on this machine: for a trial, and
/// for tests. They go on when the program that started them has ended. Their logs, their process
/// numbers, and stores with relative paths are in the folder `data`.
class local_cluster {
public:
  enum class outcome { started, was_running, failed, stopped, still_running };
  struct node_result {
    std::string node; ///< the name of its configuration file, without .json
    outcome what;
    int pid = 0;
    std::string address{}; ///< of its broker, or else of its name server; empty: not asked
    std::string problem{}; ///< why it failed
  };

  struct node {
    std::string name; ///< as in `node_result`
    std::string file;
    std::string address; ///< likewise
    bool is_broker = false;
    bool is_name_server = false;
    bool is_learner = false;
  };

  explicit local_cluster(const std::string& data);

  /// What the *.json files of `folder` describe, name servers first. Throws command_failed
  /// (wrong_use) with all faults.
  std::vector<node> nodes_of(const std::string& folder);

  /// Starts those nodes of `folder` that do not run, name servers first. Can be repeated. Throws as
  /// `nodes_of`; nothing was started then.
  std::vector<node_result> start(const std::string& folder);
  node_result start(const node& one) const;
  /// Stops it cleanly; `stopped`, too, when it does not run.
  node_result stop(const node& one) const;
  /// Stops what runs cleanly, the last one first, whatever became of its configuration; nothing
  /// when nothing runs.
  std::vector<node_result> stop();

  /// host:port of the name servers that were started, joined as -n wants them.
  const std::string& name_servers() const { return name_servers_; }
  /// How a client reaches these nodes: with a node's certificate, if they have TLS.
  const client_config& client() const { return client_; }
  const std::string& data() const { return data_; }

private:
  std::string process_file_of(const std::string& name) const;

  std::string data_;
  std::string name_servers_;
  client_config client_;
};

} // namespace cafmq::program
