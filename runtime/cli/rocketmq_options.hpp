#pragma once

#include <string>
#include <vector>

#include "config/rocketmq_properties.hpp"
#include "runtime/cli/command.hpp"

namespace cafmq::program {

/// What the command line adds to a file of Apache RocketMQ.
struct rocketmq_options {
  std::string role; ///< broker, namesrv or controller; empty: the file must show it
  std::string name_servers;
};

/// Adds --role and -n. `needed`: another option without which they are refused, or null.
void add_rocketmq_options(CLI::App& command, rocketmq_options& options, const char* needed);

/// Reads the file on this machine and in this environment. Writes nothing.
read_properties_result read_rocketmq_file(const std::string& file, const rocketmq_options& options,
                                          const std::vector<std::string>& overrides);

/// `cafmq migrate check`. `migrate` is the command that it belongs to.
void add_migrate_check_command(CLI::App& migrate, action& chosen);

} // namespace cafmq::program
