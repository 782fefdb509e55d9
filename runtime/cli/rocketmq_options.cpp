#include "runtime/cli/rocketmq_options.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <climits>
#include <filesystem>
#include <pwd.h>
#include <unistd.h>

#include "runtime/system/host_address.hpp"

namespace cafmq::program {

namespace {

/// Throws command_failed for a file that exists and cannot be read: it may hold a security setting.
std::optional<std::string> file_if_any(const std::string& path) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(path, unknown)) return std::nullopt;
  return read_file(path);
}

std::vector<std::string> names_in_folder(const std::string& path) {
  std::vector<std::string> names;
  std::error_code unknown;
  for (std::filesystem::directory_iterator one{path, unknown}, end; !unknown && one != end;
       one.increment(unknown))
    if (one->path().filename() != "lost+found") names.push_back(one->path().filename());
  std::ranges::sort(names);
  return names;
}

std::string real_path_of(const std::string& path) {
  std::error_code unknown;
  auto real = std::filesystem::weakly_canonical(std::filesystem::absolute(path, unknown), unknown);
  if (unknown) return path;
  return real.has_filename() ? real : real.parent_path();
}

std::map<std::string, std::string> process_variables() {
  std::map<std::string, std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text{*entry};
    if (const auto equals = text.find('='); equals != std::string_view::npos)
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  if (variables["HOME"].empty())
    if (const auto* user = ::getpwuid(::getuid())) variables["HOME"] = user->pw_dir;
  return variables;
}

} // namespace

void add_rocketmq_options(CLI::App& command, rocketmq_options& options, const char* needed) {
  auto* role =
    command
      .add_option(
        "--role", options.role,
        "The role that the RocketMQ file is for; needed if its keys and its name are ambiguous")
      ->check(CLI::IsMember({"broker", "namesrv", "controller"}));
  auto* name_servers = command
                         .add_option("-n,--name-server", options.name_servers,
                                     "Name servers of a broker, as with mqbroker -n; default: "
                                     "those in the RocketMQ file, then the variable NAMESRV_ADDR")
                         ->type_name("HOST:PORT[;HOST:PORT]");
  if (needed == nullptr) return;
  role->needs(needed);
  name_servers->needs(needed);
}

read_properties_result read_rocketmq_file(const std::string& file, const rocketmq_options& options,
                                          const std::vector<std::string>& overrides) {
  rocketmq::context around{.name_servers = options.name_servers,
                           .variables = process_variables(),
                           .has_ipv6 = has_ipv6(),
                           .read_file = file_if_any,
                           .list_folder = names_in_folder,
                           .real_path = real_path_of,
                           .ipv4_of = ipv4_of_host};
  if (options.role == "broker") around.named_role = rocketmq::role::broker;
  if (options.role == "namesrv") around.named_role = rocketmq::role::name_server;
  if (options.role == "controller") around.named_role = rocketmq::role::controller;
  if (char name[HOST_NAME_MAX + 1] = ""; ::gethostname(name, HOST_NAME_MAX) == 0)
    around.host_name = name;
  return read_properties(read_file(file), file, own_address(), overrides, around);
}

} // namespace cafmq::program
