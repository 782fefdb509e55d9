#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "config/settings.hpp"
#include "runtime/cli/security/security_folder.hpp"

namespace cafmq::program {

// The systemd services of this machine's nodes. These functions need root, and throw
// command_failed.

inline constexpr const char* installed_config_folder = "/etc/cafmq";

/// Runs systemctl, and returns whether it has succeeded within `limit`; 0: there is no limit.
bool systemctl(std::vector<std::string> words, std::chrono::seconds limit = {});

enum class service_state : std::uint8_t {
  stopped,
  starting, ///< such as a broker that recovers its log, or one that systemd restarts after a crash
  running,
};

service_state state_of_service(const std::string& service);

/// The user that runs the nodes.
security_folder::owner service_user();

/// The files and folders of `node` that this user cannot use, a line each. It skips the cluster's
/// own certificates, which are installed for that user. Call it before other threads start.
std::string unusable_paths(const settings& node, const std::string& file);

/// Makes the service wait for the file system of its store.
void require_mounts(const std::string& service, const settings& node);
/// Undoes that. The drop-ins of the operator stay.
void forget_mounts(const std::string& service);

} // namespace cafmq::program
