#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <sys/resource.h>
#include <sys/timex.h>
#include <unistd.h>

#include "config/config_check.hpp"
#include "config/config_reader.hpp"
#include "config/default_paths.hpp"
#include "messages/duration_text.hpp"
#include "runtime/admin/reports/checkup.hpp"
#include "runtime/admin/reports/client_address_check.hpp"
#include "runtime/admin/reports/group_findings.hpp"
#include "runtime/admin/reports/largest_topics.hpp"
#include "runtime/admin/reports/master_spread.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/deployment/production_review.hpp"
#include "runtime/cli/deployment/store_review.hpp"
#include "runtime/cli/security/security_review.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/console/console_access.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/net/tls_session.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::program {

namespace {

using weight = symptom::weight;

struct doctor_options : client_options {
  std::string node_file;
};

/// How long the disk below `directory` takes to keep a small piece; nothing: it cannot be written.
std::optional<std::chrono::milliseconds> time_of_sync(const std::filesystem::path& directory) {
  constexpr int tries = 5;
  constexpr std::array<char, 4096> piece{};
  const auto file = directory / (".cafmq-doctor-" + std::to_string(::getpid()));
  const int opened = ::open(file.c_str(), O_CREAT | O_WRONLY | O_TRUNC | O_CLOEXEC, 0600);
  if (opened < 0) return std::nullopt;
  std::array<std::chrono::steady_clock::duration, tries> took{};
  bool is_written = true;
  for (auto& one : took) {
    const auto begin = std::chrono::steady_clock::now();
    is_written = ::write(opened, piece.data(), piece.size()) == std::ssize(piece)
                 && ::fdatasync(opened) == 0 && is_written;
    one = std::chrono::steady_clock::now() - begin;
  }
  ::close(opened);
  ::unlink(file.c_str());
  if (!is_written) return std::nullopt;
  std::ranges::sort(took);
  return std::chrono::ceil<std::chrono::milliseconds>(took[tries / 2]);
}

void look_at_disk(const broker_config& broker, std::vector<symptom>& found) {
  constexpr std::chrono::milliseconds slow{20};
  const auto& store = broker.store;
  const std::filesystem::path root = store.store_path_root_dir;
  if (root.empty()) {
    found.push_back({weight::risk, "the store is in memory, so a restart loses all messages",
                     "Turn node.inMemory off, or set store.storePathRootDir."});
    return;
  }
  auto existing = std::filesystem::absolute(root);
  while (!std::filesystem::exists(existing))
    existing = existing.parent_path();
  const auto synced = time_of_sync(existing);
  if (!synced) {
    found.push_back({weight::trouble, existing.string() + " cannot be written by this user",
                     "Run the node as the owner of its store."});
    return;
  }
  if (*synced > slow)
    found.push_back({store.flush_disk == flush_disk_type::sync_flush ? weight::risk : weight::note,
                     "the disk of " + existing.string() + " takes "
                       + std::to_string(synced->count()) + " ms to sync a message",
                     "With SYNC_FLUSH each send waits that long. Use a dedicated or faster disk."});
  const auto space = std::filesystem::space(existing);
  const auto taken = space.capacity - space.free;
  const auto used =
    static_cast<int>(taken * 100 / std::max<std::uintmax_t>(taken + space.available, 1));
  if (used >= store.disk_max_used_space_ratio)
    found.push_back({used >= store.disk_space_warning_level_ratio ? weight::trouble : weight::risk,
                     "the disk of " + existing.string() + " is " + std::to_string(used) + " % full",
                     "Above store.diskMaxUsedSpaceRatio, the oldest messages are deleted."});
}

void look_at_limits(std::vector<symptom>& found) {
  constexpr rlim_t files_wanted = 10'000;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_max < files_wanted)
    found.push_back({weight::risk,
                     "a process may open " + grouped(static_cast<std::int64_t>(files.rlim_max))
                       + " files only, and each connection uses one",
                     "Raise the limit: LimitNOFILE= in a systemd unit, else ulimit -Hn."});
}

void look_at_port(const std::string& role, const std::string& bind_address, std::uint16_t port,
                  std::vector<symptom>& found) {
  constexpr std::chrono::seconds limit{1};
  if (port == 0) return;
  const auto host = bind_address == "0.0.0.0" ? std::string{"127.0.0.1"} : bind_address;
  const auto reached = dial({host, port}, limit);
  if (reached) {
    ::close(*reached);
    return;
  }
  found.push_back(
    {weight::note,
     "the " + role + " is not running: nothing listens at " + host + ":" + std::to_string(port),
     "Start the node: cafmq node --config FILE"});
}

void look_at_console(const settings& values, std::vector<symptom>& found) {
  const auto& console = values.console;
  const web::console_access visitors{values};
  look_at_port("console", console.bind_address, console.listen_port, found);
  if (const auto& file = console.metrics_token_file;
      !file.empty() && ::access(file.c_str(), F_OK) != 0 && errno == ENOENT)
    found.push_back({weight::risk, "Prometheus cannot log in, because " + file + " is missing",
                     "Write a random token into it, and give that to Prometheus."});
  if (is_loopback(console.bind_address)) return;
  if (console.metrics_token_file.empty() && !console.public_metrics
      && !visitors.shows_metrics_to(loopback_peer()))
    found.push_back({weight::note, "Prometheus has no token, so it needs a user of the console",
                     "Set console.metricsTokenFile: docs/monitoring.md#metrics"});
  if (!visitors.has_users())
    found.push_back(
      {weight::note, "the console has no users, so nobody can open its pages",
       "Set console.clusterUsers or console.usersFile: docs/security.md#console-login"});
  else if (!console.use_tls)
    found.push_back({weight::risk, "the console receives passwords over the network unencrypted",
                     "Set console.useTLS, unless a proxy encrypts."});
}

void look_at_certificate(const node_config& node, wall_time_ms now, std::vector<symptom>& found) {
  constexpr std::int64_t soon_ms = std::int64_t{30} * 24 * 3'600'000;
  const auto terms = tls_terms::make(node);
  if (!terms) {
    found.push_back({weight::trouble, sentence(terms.error())});
    return;
  }
  const auto ends = (*terms)->certificate_ends();
  if (ends != 0 && ends - now < soon_ms)
    found.push_back(
      {ends < now ? weight::trouble : weight::risk,
       ends < now ? "the certificate of the node has expired"
                  : "the certificate of the node expires in " + duration_text(ends - now),
       "Replace the files, for example with cafmq security renew; the node reloads them."});
}

/// True also where the kernel does not say.
bool is_clock_synchronized() {
  timex state{};
  return ::ntp_adjtime(&state) != TIME_ERROR;
}

/// What this machine has for the node of a configuration file.
std::vector<symptom> look_at_node(const std::string& file, wall_time_ms now) {
  std::vector<symptom> found;
  const auto read = read_settings(read_file(file), file, {});
  for (const auto& fault : read.faults)
    found.push_back({weight::trouble, to_lines({fault})});
  if (!found.empty()) return found;
  const auto values = with_default_paths(read.values);
  look_at_limits(found);
  look_at_certificate(values.node, now, found);
  std::ranges::copy(review_stores(values, now), std::back_inserter(found));
  std::ranges::copy(review_security(values), std::back_inserter(found));
  std::ranges::copy(review_for_production(values, is_clock_synchronized()),
                    std::back_inserter(found));
  if (values.has("namesrv"))
    look_at_port("name server", values.name_server.bind_address, values.name_server.listen_port,
                 found);
  if (values.has("controller"))
    look_at_port("controller", values.controller.bind_address, values.controller.listen_port,
                 found);
  if (values.has("console")) look_at_console(values, found);
  if (values.has("broker")) {
    look_at_disk(values.broker, found);
    look_at_port("broker", values.broker.bind_address, values.broker.listen_port, found);
  }
  return found;
}

std::vector<symptom> look_at_cluster(const client_config& config) {
  const client link{config, spoken_log()};
  admin cluster{link};
  checked_cluster seen;
  seen.report = value_or_fail(look_at(cluster));
  // With no broker to ask, as in a standby site whose active one is lost, there is much to report.
  if (!seen.report.brokers.empty() || (seen.report.sites.empty() && !seen.report.missing.empty()))
    seen.groups = value_or_fail(cluster.groups());
  const auto counts = cluster.dead_letter_counts();
  if (counts) seen.dead_letters = counts->groups;
  seen.transactions = transactions_to_examine(cluster, seen.report);
  auto found = examine(seen);
  for (const auto& one : seen.groups.unreachable)
    found.push_back({weight::note, "the groups, dead letters and transactions of broker "
                                     + one.broker.value + " were not checked: " + one.problem});
  if (!counts && !seen.report.brokers.empty())
    found.push_back({weight::note, "the dead letters were not checked: " + counts.message()});
  std::ranges::copy(check_client_addresses(link, seen.report), std::back_inserter(found));
  if (std::ranges::count(found, health_state::disk_filling, &symptom::state) > 0)
    if (auto text = largest_topics_text(link); !text.empty())
      found.push_back({weight::note, std::move(text)});
  std::ranges::copy(review_for_production(seen.report), std::back_inserter(found));
  if (auto uneven = examine_master_spread(seen.report)) found.push_back(std::move(*uneven));
  std::ranges::copy(review_connection(config), std::back_inserter(found));
  return found;
}

exit_code examine_all(const doctor_options& options) {
  auto found = options.node_file.empty() ? look_at_cluster(client_settings(options).client)
                                         : look_at_node(options.node_file, system_wall_clock()());
  std::ranges::stable_sort(found, {}, &symptom::how_bad);
  for (const auto& one : found)
    if (options.json)
      print(json_line{}
              .text("weight", name_of(one.how_bad))
              .text("what", one.what)
              .text("wayOut", one.way_out)
              .text("state", label_of(one.state))
              .text("group", one.group)
              .str()
            + "\n");
    else
      print(std::string{name_of(one.how_bad)} + ": " + one.what + "\n"
            + (one.way_out.empty() ? "" : "    " + one.way_out + "\n"));
  const auto is_well =
    std::ranges::none_of(found, [](const auto& one) { return one.how_bad != weight::note; });
  if (!options.json && is_well)
    print(found.empty() ? "no problems found\n" : "no problems found, apart from these notes\n");
  return is_well ? exit_code::ok : exit_code::failed;
}

} // namespace

void add_doctor_command(CLI::App& app, action& chosen) {
  auto options = std::make_shared<doctor_options>();
  auto* doctor = app.add_subcommand(
    "doctor", "Report problems and risks in a cluster, most severe first, with remedies");
  doctor
    ->add_option("--node", options->node_file,
                 "Check this machine instead, for the node of a configuration file: its disk, "
                 "stores, limits, ports, certificates and security settings")
    ->type_name("FILE");
  add_client_options(*doctor, *options);
  doctor->footer("Exits with 1 if there is a finding more severe than a note.");
  doctor->callback([&chosen, options] { chosen = [options] { return examine_all(*options); }; });
}

} // namespace cafmq::program
