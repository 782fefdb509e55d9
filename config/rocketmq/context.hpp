#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace cafmq::rocketmq {

/// Which of Apache's programs a file is for.
enum class role : std::uint8_t { broker, name_server, controller };

/// What else the meaning of an Apache file depends on. The defaults are a machine without files.
struct context {
  std::optional<role> named_role{}; ///< nullopt: the file must show it
  std::string name_servers{};       ///< from the command line, as with `mqbroker -n`
  std::map<std::string, std::string> variables{};
  std::string host_name = "DEFAULT_BROKER";
  bool has_ipv6 = false;

  /// nullopt: there is no such file.
  std::function<std::optional<std::string>(const std::string& path)> read_file =
    [](const std::string&) { return std::optional<std::string>{}; };
  /// The names in a folder, sorted; empty if there is none.
  std::function<std::vector<std::string>(const std::string& path)> list_folder =
    [](const std::string&) { return std::vector<std::string>{}; };
  /// The same text for all paths that lead to one place.
  std::function<std::string(const std::string& path)> real_path = [](const std::string& path) {
    return path;
  };
  /// The IPv4 address for the message ids of a broker at this host.
  std::function<std::string(const std::string& host)> ipv4_of = [](const std::string&) {
    return std::string{"127.0.0.1"};
  };
};

/// In the store: settings that the file left open and that must be the same at each start.
inline constexpr const char* derived_settings_file = "config/derived.properties";

/// What a store needs before a broker opens it.
struct store_setup {
  /// commitlog/ must become a link to this directory; empty: it is right as it is.
  std::string commit_log_directory{};
  /// New content of `derived_settings_file`; empty: none.
  std::string derived_settings{};
};

} // namespace cafmq::rocketmq
