#include "runtime/testing/scenario/real/process_table.hpp"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <poll.h>
#include <utility>

#include "runtime/format/json_line.hpp"
#include "runtime/testing/scenario/real/event_line.hpp"
#include "runtime/testing/scenario/real/played_client.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

using steady = std::chrono::steady_clock;

/// How often files are read while somebody waits for a word in them.
constexpr std::chrono::milliseconds word_interval{1};
/// How soon a wish to stop is heard.
constexpr std::chrono::milliseconds stop_interval{100};

template <class Clock>
story_time now_of() {
  return std::chrono::duration_cast<story_time>(Clock::now().time_since_epoch());
}

void write_file(const std::string& path, const std::string& text) {
  std::ofstream file{path};
  file << text << '\n';
  if (!file.flush()) throw std::runtime_error("cannot write " + path);
}

std::string name_server_configuration(std::uint16_t port) {
  const auto role =
    json_line{}.number("listenPort", port).text("bindAddress", link_relay::inner_address).str();
  return json_line{}.raw("namesrv", role).str();
}

/// Small files, so that a store is there in milliseconds; and name servers that come back know
/// everything within a second.
std::string broker_configuration(const std::string& name, std::uint16_t port,
                                 const std::string& name_servers, const std::string& store) {
  constexpr std::int64_t log_file_bytes = 16 * 1024 * 1024;
  constexpr std::int64_t index_slots = 5'000, index_entries = 20'000;
  constexpr std::int64_t registration_ms = 1'000;
  const auto role = json_line{}
                      .text("brokerName", name)
                      .text("brokerIP1", link_relay::outer_address)
                      .text("bindAddress", link_relay::inner_address)
                      .number("listenPort", port)
                      .text("namesrvAddr", name_servers)
                      .number("registerNameServerPeriod", registration_ms)
                      .str();
  const auto files = json_line{}
                       .text("storePathRootDir", store)
                       .number("mappedFileSizeCommitLog", log_file_bytes)
                       .number("maxHashSlotNum", index_slots)
                       .number("maxIndexNum", index_entries)
                       .str();
  return json_line{}.raw("broker", role).raw("store", files).str();
}

} // namespace

process_table::process_table(const story& of, story_folder where)
    : where_(std::move(where)), wall_lead_(now_of<std::chrono::system_clock>() - now_of<steady>()) {
  write_file(where_.path + "/story.json", write_story(of));
  std::string addresses;
  for (const auto& name : of.name_servers) {
    const auto port = relay_.reserve(name);
    name_servers_.push_back(std::string{link_relay::outer_address} + ":" + std::to_string(port));
    addresses += (addresses.empty() ? "" : ";") + name_servers_.back();
    add_node(name, name_server_configuration(port), {});
  }
  for (const auto& broker : of.brokers)
    add_node(broker.name,
             broker_configuration(broker.name, relay_.reserve(broker.name), addresses,
                                  where_.store_of(broker.name)),
             broker.settings);
  for (const auto& client : of.clients)
    add_client(client.name);
}

process_table::~process_table() {
  for (const auto& [name, one] : table_) // all at once: each takes a moment to end
    if (one.process) one.process->signal(SIGKILL);
}

void process_table::add_node(const std::string& name, const std::string& configuration,
                             const std::vector<std::string>& settings) {
  const auto file = where_.path + "/" + name + ".json";
  write_file(file, configuration);
  auto& one =
    table_.try_emplace(name, where_.path + "/" + name + ".out", where_.log_of(name)).first->second;
  one.is_node = true;
  one.arguments = {where_.program, "node", "--config", file, "--json"};
  for (const auto& setting : settings)
    one.arguments.insert(one.arguments.end(), {"--set", setting});
}

void process_table::add_client(const std::string& name) {
  auto& one =
    table_.try_emplace(name, where_.path + "/" + name + ".out", where_.log_of(name)).first->second;
  one.arguments = {where_.program, "scenario-client", name, "--story", where_.path + "/story.json"};
  for (const auto& address : name_servers_)
    one.arguments.insert(one.arguments.end(), {"--name-server", address});
}

void process_table::start(const std::string& name) {
  auto& one = table_.at(name);
  if (is_running(name)) {
    one.starts_again = one.is_stopping;
    return;
  }
  read(name, one); // up to where a sender came
  auto arguments = one.arguments;
  if (!one.is_node) arguments.insert(arguments.end(), {"--first", std::to_string(one.next_number)});
  one.is_ready = one.is_frozen = one.is_stopping = one.is_finishing = one.starts_again = false;
  one.stopping_step = -1;
  if (one.is_node) relay_.open(name);
  add_event(happening::started, name);
  one.process.emplace(arguments, where_.path,
                      process_files{one.output.path(), where_.log_of(name)});
  relay_.set_process(name, one.process->pid());
  one.has_run = true;
}

void process_table::stop(const std::string& name) {
  if (!is_running(name)) return;
  auto& one = table_.at(name);
  one.is_stopping = true;
  one.stopping_step = step_;
  one.process->signal(SIGTERM);
}

void process_table::kill(const std::vector<std::string>& names) {
  std::vector<std::string> killed;
  for (const auto& name : names)
    if (is_running(name)) killed.push_back(name);
  for (const auto& name : killed)
    table_.at(name).process->signal(SIGKILL); // all at one moment
  for (const auto& name : killed) {
    auto& one = table_.at(name);
    one.process->kill();
    one.process.reset();
    if (one.is_node) relay_.close(name);
    add_event(happening::killed, name);
  }
}

void process_table::freeze(const std::string& name) {
  if (!is_running(name)) return;
  table_.at(name).process->signal(SIGSTOP);
  table_.at(name).is_frozen = true;
  add_event(happening::frozen, name);
}

void process_table::thaw(const std::string& name) {
  if (!is_running(name) || !table_.at(name).is_frozen) return;
  add_event(happening::thawed, name);
  table_.at(name).process->signal(SIGCONT);
  table_.at(name).is_frozen = false;
}

void process_table::begin(const std::string& name) {
  if (is_running(name)) table_.at(name).process->tell(client_words::begin);
}

void process_table::finish(const std::string& name) {
  if (!is_running(name)) return;
  table_.at(name).is_finishing = true;
  table_.at(name).process->tell(client_words::finish);
}

void process_table::wait_until(time_point time) {
  if (where_.is_stopped && where_.is_stopped()) throw story_stopped{};
  time = std::min(time, steady::now() + stop_interval);
  notice_ends();
  std::vector<pollfd> running;
  for (const auto& [name, one] : table_)
    if (one.process) running.push_back({one.process->end_signal(), POLLIN, 0});
  const auto left = std::max(time - steady::now(), steady::duration{0});
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(left);
  const timespec limit{seconds.count(), (left - seconds).count()};
  if (::ppoll(running.data(), running.size(), &limit, nullptr) > 0) notice_ends();
}

std::string process_table::await_ready(const std::vector<std::string>& names, time_point limit) {
  for (const auto& name : names) {
    auto& one = table_.at(name);
    while (read(name, one), !one.is_ready) {
      if (!is_running(name))
        return name + " does not start" + (one.last_words.empty() ? "" : ": " + one.last_words);
      if (steady::now() > limit) return name + " is not ready in time";
      wait_until(std::min(limit, steady::now() + word_interval));
    }
  }
  return {};
}

bool process_table::is_running(const std::string& name) {
  notice_ends();
  return table_.at(name).process.has_value();
}

bool process_table::is_ready(const std::string& name) {
  auto& one = table_.at(name);
  read(name, one);
  return is_running(name) && one.is_ready;
}

std::string process_table::describe() {
  notice_ends();
  std::string text;
  for (const auto& [name, one] : table_)
    text += name + ": "
            + (!one.process      ? one.has_run ? "has exited" : "has not started yet"
               : one.is_frozen   ? "frozen"
               : one.is_stopping ? "stopping"
                                 : "runs as process " + std::to_string(one.process->pid()))
            + "\n";
  return text;
}

std::vector<event> process_table::take_events() {
  notice_ends();
  for (auto& [name, one] : table_)
    read(name, one);
  return std::exchange(events_, {});
}

void process_table::add_event(happening what, const std::string& who, std::string text) {
  event one;
  one.at = now_of<steady>();
  one.what = what;
  one.who = who;
  one.text = std::move(text);
  one.step = step_;
  events_.push_back(std::move(one));
}

void process_table::notice_ends() {
  for (auto& [name, one] : table_) {
    if (!one.process || one.process->is_running()) continue;
    const auto ending = one.process->ending();
    one.process.reset();
    if (one.is_node) relay_.close(name);
    read(name, one);
    if (one.is_stopping || !one.is_finishing) {
      const auto last_words = one.last_words.empty() ? "" : "; " + one.last_words;
      add_event(happening::stopped, name,
                one.is_stopping ? "" : "unexpectedly, " + ending + last_words);
      events_.back().step = one.stopping_step;
    }
    if (!one.starts_again) continue;
    start(name);
    begin(name);
    return notice_ends(); // others may have ended meanwhile
  }
}

void process_table::read(const std::string& name, row& of) {
  for (const auto& line : of.output.new_lines()) {
    if (auto found = parse_event_line(line)) {
      found->who = name;
      if (found->what == happening::sent)
        of.next_number = std::max(of.next_number, number_of(found->message) + 1);
      events_.push_back(std::move(*found));
    } else if (line.find("ready") != std::string::npos) {
      of.is_ready = true;
    }
  }
  for (const auto& line : of.log.new_lines()) {
    const auto found = parse_log_line(line);
    if (!line.empty()) of.last_words = found ? found->text : line;
    if (!found) continue;
    event said;
    said.at = std::chrono::milliseconds{found->at} - wall_lead_;
    said.what = happening::said;
    said.who = name;
    said.text = found->text;
    events_.push_back(std::move(said));
  }
}

} // namespace cafmq::scenario
