#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <map>
#include <unistd.h>

#include "config/config_reader.hpp"
#include "config/config_show.hpp"
#include "runtime/cli/next_word.hpp"
#include "runtime/net/dial.hpp"

namespace cafmq::program {

namespace {

// A shell that waits for a dead cluster is worse than one without names.
constexpr unsigned answer_limit_seconds = 1;
constexpr std::chrono::milliseconds connect_limit{200};

bool is_reachable(const std::string& address) {
  const auto parsed = parse_address(address);
  const auto socket = parsed ? dial(*parsed, connect_limit) : parsed.error();
  if (socket) ::close(*socket);
  return socket.engaged();
}

/// Throws command_failed at once when no name server can be reached; other commands try for longer.
admin running_cluster(const client_options& options) {
  if (std::ranges::none_of(client_settings(options).client.namesrv_addr, is_reachable))
    throw command_failed(exit_code::not_found, "no name server can be reached");
  return open_admin(options);
}

std::vector<next_word::choice> topics_of(admin cluster) {
  std::vector<next_word::choice> names;
  for (const auto& topic : value_or_fail(cluster.topics()))
    names.push_back({topic.value});
  return names;
}

std::vector<next_word::choice> groups_of(admin cluster) {
  std::vector<next_word::choice> names;
  for (const auto& group : value_or_fail(cluster.groups()).groups)
    names.push_back({group.group.value, "lag " + std::to_string(group.lag)});
  return names;
}

/// The names of brokers, each once, or those of clusters.
std::vector<next_word::choice> places_of(admin cluster, next_word::kind what) {
  std::map<std::string, std::string> names;
  for (const auto& broker : value_or_fail(cluster.brokers()))
    if (what == next_word::kind::broker)
      names.emplace(broker.name.value, "at " + broker.address);
    else
      names.emplace(broker.cluster.value, "");
  std::vector<next_word::choice> result;
  for (const auto& [name, meaning] : names)
    result.push_back({name, meaning});
  return result;
}

/// The keys that --set takes: those of the section client without its name, or all.
std::vector<next_word::choice> keys(bool of_client) {
  auto roles = standalone_settings();
  if (of_client)
    roles.sections = {"client"};
  else
    roles.sections.insert("controller");
  std::vector<next_word::choice> result;
  for (const auto& field : shown_fields(roles)) {
    if (of_client != (field.section == "client")) continue;
    const auto section = of_client ? "" : std::string{field.section} + ".";
    result.push_back({section + std::string{field.key} + "=", std::string{field.sentence}});
  }
  return result;
}

std::vector<next_word::choice> choices_of(const next_word& next) {
  switch (next.what) {
    case next_word::kind::topic: return topics_of(running_cluster(next.client));
    case next_word::kind::group: return groups_of(running_cluster(next.client));
    case next_word::kind::broker:
    case next_word::kind::cluster: return places_of(running_cluster(next.client), next.what);
    case next_word::kind::setting: return keys(next.asks_cluster);
    default: return next.choices;
  }
}

} // namespace

exit_code print_next_words(const CLI::App& program, const std::vector<std::string>& words) {
  const auto next = find_next_word(program, words);
  if (next.what == next_word::kind::file || next.what == next_word::kind::folder) {
    print(next.what == next_word::kind::file ? "files\n" : "folders\n");
    return exit_code::ok;
  }
  std::signal(SIGALRM, [](int) { ::_exit(static_cast<int>(exit_code::not_found)); });
  ::alarm(answer_limit_seconds);
  std::string lines = "words\n";
  for (const auto& [word, meaning] : choices_of(next))
    if (word.starts_with(next.typed)) lines += next.before + word + "\t" + meaning + "\n";
  print(lines);
  return exit_code::ok;
}

} // namespace cafmq::program
