#include "runtime/cli/command.hpp"

#include <CLI/CLI.hpp>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <optional>
#include <set>
#include <sstream>
#include <string_view>

#include "config/config_check.hpp"
#include "config/config_reader.hpp"
#include "config/tls_settings.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq::program {

namespace {

/// `given` is what the user knows these addresses by.
void use_name_servers(settings& values, const std::string& addresses, const std::string& given) {
  auto read = override_settings(values, {"client.namesrvAddr=" + addresses});
  if (!read.faults.empty())
    throw command_failed(exit_code::wrong_use, given + ": " + read.faults.front().sentence);
  if (read.values.client.namesrv_addr.empty())
    throw command_failed(exit_code::wrong_use, given + ": has no address; write host:port");
  values = std::move(read.values);
}

} // namespace

namespace {

std::optional<double> number_in(std::string_view text) {
  double value = 0;
  const auto* last = text.data() + text.size();
  const auto [end, problem] = std::from_chars(text.data(), last, value);
  return problem == std::errc{} && end == last ? std::optional{value} : std::nullopt;
}

} // namespace

std::string above_zero(const std::string& text) {
  if (number_in(text).value_or(0) > 0) return {};
  return "'" + text + "' is not a number above 0";
}

std::string zero_or_more(const std::string& text) {
  if (number_in(text).value_or(-1) >= 0) return {};
  return "'" + text + "' is not a number of 0 or above";
}

void add_client_options(CLI::App& command, client_options& options) {
  // Only for commands with these options: a scenario's own cluster must not get it.
  if (const char* named = std::getenv("CAFMQ_CONFIG")) options.config_file = named;
  command
    .add_option("-n,--name-server", options.name_servers,
                "Name servers; default: the variable NAMESRV_ADDR, then 127.0.0.1:9876")
    ->type_name("HOST:PORT[;HOST:PORT]");
  command.add_flag("--json", options.json, "JSON for scripts: one object per line");
  command
    .add_option("--config", options.config_file,
                "Use the client section of this file; default: the variable CAFMQ_CONFIG")
    ->type_name("FILE");
  command
    .add_option("--set", options.overrides,
                "Override a key of the client section, such as sendMsgTimeout=5000")
    ->type_name("KEY=VALUE")
    ->take_all()
    ->allow_extra_args(false);
}

settings usable(read_settings_result read) {
  if (!read.faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(read.faults));
  return std::move(read.values);
}

settings client_settings(const client_options& options) {
  read_settings_result read;
  const auto& file = options.config_file;
  if (!file.empty()) read = read_settings(read_file(file), file, {});
  if (read.faults.empty()) {
    read.values.sections = {"client"}; // whatever else the file holds
    read = override_settings(std::move(read.values), options.overrides);
  }
  auto values = usable(std::move(read));
  values.client = client_of_node(values);
  const char* variable = std::getenv("NAMESRV_ADDR");
  if (!options.name_servers.empty())
    use_name_servers(values, options.name_servers, "-n");
  else if (values.client.namesrv_addr.empty() && variable != nullptr && *variable != '\0')
    use_name_servers(values, variable, "NAMESRV_ADDR");
  else if (values.client.namesrv_addr.empty())
    values.client.namesrv_addr = {"127.0.0.1:9876"};
  return values;
}

admin open_admin(const client_options& options) {
  return admin{client{client_settings(options).client, spoken_log()}};
}

command_failed failed_command(const failure& why) {
  const bool is_missing = why.code == errc::topic_not_exist || why.code == errc::group_not_exist
                          || why.code == errc::message_not_found
                          || why.code == errc::request_timeout;
  return {is_missing ? exit_code::not_found : exit_code::failed, why.sentence};
}

std::string missing_text(std::int64_t missing_ms) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return "missing "
         + since_text(missing_ms,
                      std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

std::string gaps_text(const std::vector<unreachable_broker>& brokers, const char* consequence) {
  std::string text;
  for (const auto& broker : brokers)
    text += "cafmq: " + broker.problem + "; " + consequence + "\n";
  return text;
}

exit_code end_with(const std::vector<unreachable_broker>& brokers, const char* consequence) {
  auto text = gaps_text(brokers, consequence);
  std::set<broker_name> named;
  for (const auto& one : brokers)
    if (one.missing_ms && named.insert(one.broker).second)
      text += "cafmq: if it will not return, run cafmq cluster forget " + one.broker.value + "\n";
  std::fputs(printable_lines(text).c_str(), stderr);
  return brokers.empty() ? exit_code::ok : exit_code::failed;
}

std::string read_file(const std::string& path) {
  std::ostringstream text;
  if (path == "-") {
    text << std::cin.rdbuf();
    return text.str();
  }
  std::ifstream in{path, std::ios::binary};
  if (!in || !(text << in.rdbuf() || in.peek() == EOF))
    throw command_failed(exit_code::wrong_use,
                         path + " cannot be read: " + std::strerror(errno == 0 ? EIO : errno));
  return text.str();
}

void print(std::string_view text) {
  const auto shown = printable_lines(text);
  if (std::fwrite(shown.data(), 1, shown.size(), stdout) != shown.size()
      || std::fflush(stdout) != 0)
    throw command_failed(exit_code::failed,
                         std::string{"standard output cannot be written: "} + std::strerror(errno));
}

} // namespace cafmq::program
