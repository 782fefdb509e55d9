#include "runtime/cli/deployment/systemd_unit.hpp"

#include <cerrno>
#include <cstring>
#include <grp.h>
#include <iomanip>
#include <pwd.h>
#include <sstream>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include "config/tier_options.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/system/process_launcher.hpp"

namespace cafmq::program {

namespace {

namespace fs = std::filesystem;

constexpr const char* service_user_name = "cafmq";
constexpr const char* service_directory = "/var/lib/cafmq";

int exit_code_of(pid_t child) {
  const auto status = wait_for_child(child);
  if (!status) return ECHILD;
  return WIFEXITED(*status) ? WEXITSTATUS(*status) : EINTR;
}

/// 0, or an errno. A node creates what it writes, so for a missing path its parent counts.
int access_as_service(fs::path path, int mode) {
  const auto [user, group] = service_user();
  const pid_t child = ::fork();
  if (child != 0) return child < 0 ? errno : exit_code_of(child);
  if (::initgroups(service_user_name, group) != 0 || ::setgid(group) != 0 || ::setuid(user) != 0)
    ::_exit(errno);
  for (; ::access(path.c_str(), mode) != 0; path = path.parent_path())
    if (errno != ENOENT || mode != W_OK) ::_exit(errno);
  ::_exit(0);
}

/// With PrivateTmp, the service has its own /tmp and /var/tmp, until it stops.
bool is_deleted_at_stop(const fs::path& path, const std::string& service) {
  std::error_code unreadable;
  const auto real = fs::weakly_canonical(path, unreadable).string() + "/";
  if (!real.starts_with("/tmp/") && !real.starts_with("/var/tmp/")) return false;
  const char* query = R"(systemctl show --property=PrivateTmp "$0" | grep -qv =no)";
  return exit_code_of(launch_process({.arguments = {"sh", "-c", query, service}})) == 0;
}

fs::path mounts_drop_in(const std::string& service) {
  return fs::path{"/etc/systemd/system"} / (service + ".service.d") / "cafmq-mounts.conf";
}

} // namespace

bool systemctl(std::vector<std::string> words, std::chrono::seconds limit) {
  words.insert(words.begin(), "systemctl");
  if (limit.count() > 0)
    words.insert(words.begin(), {"timeout", "--foreground", std::to_string(limit.count())});
  try {
    return exit_code_of(launch_process({.arguments = words, .inherits_signal_mask = true})) == 0;
  } catch (const std::system_error& problem) {
    throw command_failed(exit_code::failed,
                         "cannot run " + words.front() + ": " + problem.code().message());
  }
}

service_state state_of_service(const std::string& service) {
  // It prints the state, and fails for each but "active" and "reloading".
  const char* query = R"(state=$(systemctl is-active "$0") && exit 2; test "$state" != activating)";
  const auto code = exit_code_of(launch_process({.arguments = {"sh", "-c", query, service}}));
  if (code == 0) return service_state::stopped;
  return code == 1 ? service_state::starting : service_state::running;
}

security_folder::owner service_user() {
  const auto* found = ::getpwnam(service_user_name);
  if (found == nullptr)
    throw command_failed(exit_code::wrong_use,
                         "there is no user cafmq; run the script install of this machine's folder");
  return {found->pw_uid, found->pw_gid};
}

std::string unusable_paths(const settings& node, const std::string& file) {
  std::ostringstream lines;
  const auto need = [&](int mode, const char* key, const std::string& path) {
    const auto& own = node.node.cluster_tls;
    if (path.empty() || path == own.cert_path || path == own.key_path
        || path == own.trust_cert_path)
      return;
    if (const int error = access_as_service(fs::path{service_directory} / path, mode))
      lines << file << ": " << key << ": the user cafmq cannot "
            << (mode == W_OK ? "write " : "read ") << path << ": " << std::strerror(error) << "\n";
  };
  const auto need_durable = [&](const char* key, const std::string& path) {
    need(W_OK, key, path);
    if (!path.empty()
        && is_deleted_at_stop(fs::path{service_directory} / path,
                              "cafmq@" + fs::path{file}.stem().string()))
      lines << file << ": " << key << ": systemd deletes " << path
            << " whenever the service stops (PrivateTmp); use a path outside /tmp and /var/tmp\n";
  };
  need(W_OK, "node.logFile", node.node.log_file);
  need(R_OK, "node.tlsServerCertPath", node.node.tls_server_cert_path);
  need(R_OK, "node.tlsServerKeyPath", node.node.tls_server_key_path);
  need(R_OK, "node.tlsServerTrustCertPath", node.node.tls_server_trust_cert_path);
  need(R_OK, "console.usersFile", node.console.users_file);
  need_durable("namesrv.kvConfigPath", node.name_server.kv_config_path);
  need_durable("controller.controllerStorePath", node.controller.controller_store_path);
  need(R_OK, "broker.plainAclFile", node.broker.plain_acl_file);
  need_durable("store.storePathRootDir", node.broker.store.store_path_root_dir);
  if (const auto& tier = node.broker.store.tiered_store_file_path; !tier.starts_with("s3://"))
    need_durable("store.tieredStoreFilePath", tier);
  else if (const auto url = parse_tier_url(tier))
    need(R_OK, "store.tieredStoreFilePath", url->options.credentials_file);
  return lines.str();
}

void require_mounts(const std::string& service, const settings& node) {
  const auto store = fs::path{service_directory}
                     / (node.has("broker") ? node.broker.store.store_path_root_dir
                                           : node.controller.controller_store_path);
  std::string path;
  for (const char one : fs::weakly_canonical(store).string())
    path.append(one == '%' ? 2 : 1, one); // a single one begins a specifier
  std::ostringstream text;
  text << "# Written by cafmq cluster rollout.\n[Unit]\nRequiresMountsFor=" << std::quoted(path)
       << "\n";
  const auto file = mounts_drop_in(service);
  if (fs::exists(file) && read_file(file) == text.str()) return;
  // systemctl shows the configuration of a service to every account.
  if (fs::create_directories(file.parent_path()))
    fs::permissions(file.parent_path(), fs::perms{0755});
  security_folder{installed_config_folder, {}, std::nullopt}.write(
    file, text.str(), security_folder::secrecy::readable);
  systemctl({"daemon-reload"});
}

void forget_mounts(const std::string& service) {
  const auto file = mounts_drop_in(service);
  if (!fs::remove(file)) return;
  if (fs::is_empty(file.parent_path())) fs::remove(file.parent_path());
  systemctl({"daemon-reload"});
}

} // namespace cafmq::program
