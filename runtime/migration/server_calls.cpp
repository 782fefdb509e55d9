#include "runtime/migration/server_calls.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>
#include <vector>

#include "messages/codec/lenient_json.hpp"
#include "messages/codec/shallow_json.hpp"
#include "runtime/net/tls_dial.hpp"

namespace cafmq::migration {

server_calls::server_calls(const client_config& config) : config_(config) {
  config_.tls_if_offered = false; // a setting of the native protocol
  auto tls = tls_dialing_of(config_);
  if (!tls) throw migration_failed(sentence(tls.error()));
  tls_ = std::move(*tls);
}

/// Servers close idle connections. Each request of a migration may be repeated.
remoting_response server_calls::attempt(const std::string& address, const remote::call& what) {
  const auto limit =
    std::max<std::chrono::milliseconds>(config_.mq_client_api_timeout, std::chrono::seconds{30});
  auto& connection = connections_[address];
  if (connection)
    if (auto response = connection->ask(what, limit)) return std::move(*response);
  connection = nullptr;
  auto opened = remoting_socket::open(address, config_.connect_timeout, tls_.get(),
                                      {config_.access_key, config_.secret_key});
  if (!opened) throw migration_failed(sentence(opened.error()));
  auto response = (*opened)->ask(what, limit);
  if (!response) throw migration_failed(sentence(response.error()));
  connection = std::move(*opened);
  return std::move(*response);
}

remoting_response server_calls::ask(const std::string& address, const remote::call& what,
                                    const std::string& action) {
  auto response = attempt(address, what);
  if (response.code != remoting::response_code::success) throw_refusal(address, action, response);
  return response;
}

nlohmann::json server_calls::ask_json(const std::string& address, const remote::call& what,
                                      const std::string& action) {
  auto result = read_java_json(ask(address, what, action).body);
  if (result.is_discarded())
    throw migration_failed("the server at " + address + " was asked to " + action
                           + ", and responded with invalid JSON");
  return result;
}

void throw_refusal(const std::string& address, const std::string& action,
                   const remoting_response& response) {
  const bool is_denied = response.code == remoting::response_code::no_permission;
  throw migration_failed(
    "the server at " + address + " refuses to " + action + ": " + response.remark
    + (is_denied ? "; use a super user that all brokers know (accessKey, secretKey)" : ""));
}

nlohmann::json read_java_json(std::string_view text) {
  if (text.empty()) return {};
  return parse_shallow_json(strict_java_json(text));
}

const nlohmann::json& member(const nlohmann::json& object, const std::string& name) {
  static const nlohmann::json none = nlohmann::json::object();
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? none : *found;
}

std::map<std::string, std::string> read_config_lines(const std::string& text) {
  std::map<std::string, std::string> result;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);)
    if (const auto equals = line.find('='); equals != std::string::npos)
      result[line.substr(0, equals)] = line.substr(equals + 1);
  return result;
}

} // namespace cafmq::migration
