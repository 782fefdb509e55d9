#include "runtime/testing/scenario/traffic/program_traffic.hpp"

#include <algorithm>
#include <memory>

#include "actors/rules/name_rules.hpp"
#include "runtime/net/tls_key_log.hpp"
#include "runtime/testing/scenario/cluster/cluster_files.hpp"
#include "runtime/testing/scenario/traffic/pending_messages.hpp"
#include "runtime/testing/scenario/traffic/program_deliveries.hpp"
#include "runtime/testing/scenario/traffic/program_pauses.hpp"
#include "runtime/testing/scenario/traffic/program_sends.hpp"

namespace cafmq::scenario {

namespace {

std::set<std::string, std::less<>> program_names(const story& of) {
  std::set<std::string, std::less<>> names;
  for (const auto& one : of.applications)
    names.insert(one.name);
  return names;
}

/// With one broker name, also proxies and the load balancer lead to it.
std::map<std::string, std::string, std::less<>> brokers_behind_nodes(const story& of) {
  std::map<std::string, std::string, std::less<>> brokers;
  const auto names = broker_names(of);
  for (const auto& node : nodes_of(of))
    brokers[node] = names.size() == 1 ? names.front() : broker_name_of(of, node);
  if (names.size() == 1) brokers[""] = names.front();
  return brokers;
}

/// What built-in consumers, the last look and the operator have seen of the programs' messages.
void name_messages(const program_sends& sends, chronicle& run) {
  const auto name = [&](auto& one) {
    auto own = sends.name_of({.id = one.id, .topic = one.place.topic, .place = one.place});
    if (!own.empty() && !one.id.empty()) one.message = std::move(own);
  };
  std::ranges::for_each(run.events, name);
  std::ranges::for_each(run.end.messages, name);
  std::ranges::for_each(run.end.audit, name);
}

void note_masters(chronicle& run) {
  std::map<std::string, std::string> masters;
  for (auto& one : run.events) {
    if (one.what == happening::leads) masters[one.place.broker] = one.who;
    if (one.what == happening::acknowledged && one.member.empty())
      one.member = masters[one.place.broker];
  }
}

} // namespace

program_traffic::program_traffic(const story& of, const std::string& folder,
                                 std::map<int, std::string> brokers_by_port)
    : scenario_(of), capture_(folder + "/programs.traffic", program_names(of)),
      key_log_(folder + "/security/tls-keys.log"),
      reader_(brokers_behind_nodes(of), std::move(brokers_by_port)) {
  write_private_file(key_log_.path(), "");
}

std::vector<std::string> program_traffic::node_environment() const {
  return {std::string{tls_key_log_variable} + "=" + key_log_.path()};
}

/// A node logs its secrets before it sends what needs them.
void program_traffic::read() {
  is_complete_ &= capture_.read_new(
    [this] {
      for (const auto& line : key_log_.new_lines())
        secrets_.add_line(line);
    },
    [this](const captured_bytes& one) { reader_.read(one, secrets_); });
}

std::set<std::string> program_traffic::groups_of(const std::string& program) {
  read();
  std::set<std::string> groups, broadcasting;
  for (const auto& one : reader_.calls())
    if (one.what == client_call::kind::subscribe && one.program == program
        && !is_tools_group({one.group}))
      (one.is_broadcast ? broadcasting : groups).insert(one.group);
  std::erase_if(groups, [&](const std::string& one) { return broadcasting.contains(one); });
  return groups;
}

void program_traffic::add_to(chronicle& run, std::chrono::steady_clock::time_point begin,
                             const client& cluster) {
  using std::chrono::duration_cast;
  read();
  const auto observed = std::make_shared<observed_traffic>();
  run.observed = observed;
  observed->problem = is_complete_ ? reader_.problem() : "their traffic could not be recorded";
  if (!observed->problem.empty()) return;
  const auto wall_begin =
    std::chrono::system_clock::now() - (std::chrono::steady_clock::now() - begin);
  const run_clock clock{duration_cast<story_time>(begin.time_since_epoch()),
                        duration_cast<story_time>(wall_begin.time_since_epoch())};
  const chronicle before{.events = run.events,
                         .ended = run.ended,
                         .healed = run.healed,
                         .repair_began = run.repair_began};
  const auto timeline = timeline_of(reader_.calls(), before.events, clock); // it points into them
  const disturbances faults{scenario_, before};
  const program_sends sends{scenario_, timeline, clock};
  const program_deliveries deliveries{scenario_, timeline, run.ended};
  const auto name_of = [&](const wire_message& one) {
    if (auto name = sends.name_of(one); !name.empty()) return name;
    const auto sender = one.label.substr(0, one.label.find(' '));
    return std::ranges::count(scenario_.clients, sender, &client_role::name) > 0 ? one.label : "";
  };
  name_messages(sends, run);
  sends.add_to(*observed, run);
  deliveries.add_to(*observed, run, name_of);
  observed->pauses = longest_pauses(timeline, clock, run.healed, faults);
  std::ranges::stable_sort(run.events, {}, &event::at);
  note_masters(run);
  observed->problem =
    add_pending_messages({scenario_, cluster, deliveries, name_of}, *observed, run);
  std::ranges::stable_sort(run.end.audit, {}, &audit_entry::at);
}

} // namespace cafmq::scenario
