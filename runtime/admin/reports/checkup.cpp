#include "runtime/admin/reports/checkup.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "actors/rules/advised_command.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/rules/site_rules.hpp"
#include "actors/rules/store_findings.hpp"
#include "config/store_config.hpp"
#include "messages/duration_text.hpp"
#include "runtime/admin/reports/group_findings.hpp"
#include "runtime/admin/reports/site_report.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

using weight = symptom::weight;

constexpr std::int64_t day_ms = 24 * 60 * 60 * 1'000;
constexpr std::int64_t slave_silence_max = 10'000;
constexpr std::int64_t files_wanted = 10'000;

std::string lack_of_master(const cluster_report& report, const broker_name& name) {
  std::string text = name.value + " has no master, so it is not accepting messages";
  for (const auto& one : report.brokers) {
    if (one.broker.name != name || !one.status) continue;
    if (!one.status->controllers.empty())
      return text
             + ". The controllers elect one as soon as a replica with all messages is running.";
    if (one.status->replication.duty == broker_duty::acting)
      text += "; consumers are served by " + one.broker.address;
  }
  return text + ". Restart its master.";
}

health_state state_of(store_finding::type kind) {
  using type = store_finding::type;
  switch (kind) {
    case type::damage: break;
    case type::repaired: return health_state::other;
    case type::tier: return health_state::tier_problem;
    case type::messages_stalled: return health_state::messages_stalled;
    case type::messages_dropped: return health_state::messages_dropped;
    case type::backup_overdue: return health_state::backup_overdue;
    case type::disagreement: return health_state::disagreement;
  }
  return health_state::store_problem;
}

class examination {
public:
  explicit examination(const checked_cluster& cluster) : cluster_(cluster) {}

  std::vector<symptom> of_cluster() {
    const auto& report = cluster_.report;
    std::map<broker_name, bool> has_master;
    for (const auto& one : report.brokers)
      has_master[one.broker.name] |= is_master(one);
    look_at_routes(has_master);
    look_at_stopped(has_master);
    std::ranges::move(examine_sites(report.sites), std::back_inserter(found_));
    const auto leads = [](const auto& one) {
      return one.status && one.status->leader == one.status->id;
    };
    if (!report.controllers.empty() && std::ranges::none_of(report.controllers, leads))
      add(state::controller_down, weight::trouble,
          "The controllers have no leader, so no master can be replaced. A majority of the "
            + std::to_string(report.controllers.size()) + " controllers must run.");
    return finish();
  }

  std::vector<symptom> of_node(const node_figures& node) {
    if (node.cluster) {
      std::map<broker_name, bool> has_master;
      for (const auto& one : node.cluster->brokers)
        has_master[one.broker] = one.addresses.contains(0);
      look_at_routes(has_master);
    }
    if (node.controller && node.controller->leader == 0)
      add(state::controller_down, weight::trouble, "this controller knows no leader");
    for (const auto& part : node.silent)
      add(state::unresponsive, weight::trouble, "the " + part + " does not respond");
    if (node.broker) look_at_learners(*node.broker);
    for (const auto& one : cluster_.report.brokers) {
      const auto& how = one.status->replication;
      if ((how.duty == broker_duty::joining && !node.broker->is_learner)
          || how.duty == broker_duty::acting
          || (how.duty == broker_duty::following && how.behind_bytes < 0))
        add(state::no_master, weight::trouble, "this replica reaches no master");
    }
    return finish();
  }

private:
  using state = health_state;

  void add(state kind, weight how_bad, std::string what, std::string way_out = {},
           std::string group = {}) {
    found_.push_back({how_bad, std::move(what), std::move(way_out), std::move(group), kind});
  }

  std::vector<symptom> finish() {
    look_at_name_servers();
    look_at_controllers();
    for (const auto& one : cluster_.report.brokers)
      look_at_replica(one);
    look_at_versions();
    look_at_groups();
    std::ranges::stable_sort(found_, {}, &symptom::how_bad);
    return std::move(found_);
  }

  void look_at_learners(const broker_figures& broker) {
    std::ranges::move(examine_learners(broker.learners), std::back_inserter(found_));
    if (broker.learners.empty()
        && !setting_in(broker.settings, "broker.siteName").value_or("").empty())
      add(state::standby_behind, weight::risk, "no learner of the other site copies this broker");
  }

  void look_at_routes(const std::map<broker_name, bool>& has_master) {
    const auto& report = cluster_.report;
    const bool has_standby = std::ranges::any_of(
      report.name_servers, [](const auto& one) { return is_standby(one.site.replicas); });
    if (has_master.empty() && report.missing.empty() && !has_standby)
      add(state::no_broker, weight::trouble, "no broker is registered",
          "Start one: cafmq node --config FILE. If some run, start the other replicas: the leading "
          "controller logs election-waits with what it needs. If the controllers have no "
          "leader, on empty machines that may need cafmq cluster init --rebuild.");
    for (const auto& broker : report.missing)
      add(state::broker_missing, weight::trouble,
          "broker " + broker.broker.value + " at " + broker.address + " has been missing for "
            + duration_text(broker.missing_ms),
          way_back_of(broker, report));
    for (const auto& [name, has_one] : has_master)
      if (!has_one) add(state::no_master, weight::trouble, lack_of_master(report, name));
  }

  void look_at_stopped(const std::map<broker_name, bool>& registered) {
    const auto& missing = cluster_.report.missing;
    std::set<broker_name> whole;
    for (const auto& replica : stopped_replicas_of(cluster_.report)) {
      const auto& [broker, id, address, is_master, is_certain] = replica;
      const auto way_out = "If it will not come back: cafmq cluster forget " + broker.value;
      if (registered.contains(broker)
          || std::ranges::count(missing, broker, &missing_broker::broker) > 0)
        add(state::too_few_replicas, weight::risk,
            "replica " + std::to_string(id) + " of broker " + broker.value
              + (address.empty() ? "" : " at " + address) + " is " + state_text(replica),
            "Start it again; if it runs, read its log. If it will not come back, forget the "
            "stopped replicas with cafmq cluster forget "
              + broker.value);
      else if (whole.insert(broker).second)
        add(state::no_master, weight::trouble,
            "the controllers know broker " + broker.value + ", and none of its replicas is "
              + (is_certain ? "running" : "registered"),
            "Start them again. " + way_out);
    }
  }

  void look_at_name_servers() {
    for (const auto& [address, is, problem] : name_servers_of(cluster_.report))
      if (is == name_server_view::state::down)
        add(state::name_server_down, weight::risk,
            "the name server at " + address + " does not respond: " + problem,
            "Start it again, or remove it from namesrvAddr of brokers and clients.");
      else if (is == name_server_view::state::cut_off)
        add(state::name_server_cut_off, weight::trouble,
            "the name server and proxy at " + address + " cannot serve clients: " + problem,
            "Check the network between them, and that broker.namesrvAddr lists this name server.");
  }

  /// A replica that has handed over is a slave, whose fault no client notices.
  void look_at_fault(const broker_name& broker, const known_replica& one) {
    const auto replica =
      "replica " + std::to_string(one.id) + " of broker " + broker.value + " at " + one.address;
    if (one.is_running && one.fault == replica_fault::unreachable)
      add(state::too_few_replicas, weight::risk, "most name servers cannot reach " + replica,
          "Check the network between them, and its broker.namesrvAddr.");
    const char* fault = one.fault == replica_fault::slow_disk      ? "is slow"
                        : one.fault == replica_fault::disk_refuses ? "is full or failing"
                        : one.fault == replica_fault::stalled_disk ? "is stalled"
                                                                   : nullptr;
    // A replica whose disk stays stalled stops reporting.
    if (one.is_running ? fault != nullptr : one.fault == replica_fault::stalled_disk)
      add(state::too_few_replicas, weight::risk,
          "the disk of " + replica + " "
            + (one.is_running ? fault : "was stalled at its last report"),
          "Check its free space, its load and the kernel log.");
  }

  void look_at_controllers() {
    for (const auto& [current, replicas] : cluster_.report.replicas)
      for (const auto& one : replicas)
        look_at_fault(current.broker, one);
    for (const auto& [address, status] : cluster_.report.controllers) {
      if (!status)
        add(state::controller_down, weight::trouble,
            "The controller at " + address + " does not respond. Restart it.",
            "If it is lost: cafmq cluster controller replace " + address + " NEW");
      else
        for (const auto& problem : status->problems)
          add(state::controller_problem, weight::trouble,
              "controller " + std::to_string(status->id) + ": " + problem);
    }
  }

  void look_at_groups() {
    for (const auto& one : examine_groups(cluster_, now_))
      add(one.state, one.how_bad, one.what, one.way_out, one.group);
    for (const auto& [group, waiting, all, discarded] : cluster_.dead_letters)
      if (waiting > 0)
        add(state::dead_letters, weight::risk,
            "group " + group.value + " has " + grouped(waiting) + " dead letters",
            "Find the cause, then resend them: "
              + advised_command("dead-letter list", {group.value}),
            group.value);
  }

  void look_at_replica(const broker_report& one) {
    const auto& [broker, status] = one;
    const auto who = "broker " + broker.name.value + " at " + broker.address;
    if (!status)
      return add(state::unresponsive, weight::trouble,
                 who + " does not respond: " + status.message(),
                 "Check that its process is running and its machine is healthy. If it has an "
                 "advertisedHost, check that this machine reaches that address.");
    const auto start = broker.name.value + (has_copies_ ? " at " + broker.address : "") + ": ";
    const auto typed = cluster_.report.findings.find(broker.address);
    for (const auto& [kind, sentence] :
         typed == cluster_.report.findings.end() ? findings_of(status->store) : typed->second)
      if (kind == store_finding::type::repaired)
        add(state_of(kind), weight::note, start + sentence,
            "Unless the machine has lost power, check its disk.");
      else
        add(state_of(kind), weight::trouble, start + sentence);
    for (const auto& problem : status->replication.problems)
      add(state::replica_conflict, weight::trouble, start + problem);
    const auto& settings = cluster_.report.settings_of(broker);
    look_at_store(who, *status, settings);
    if (status->replication.duty == broker_duty::leading) {
      look_at_permission(broker.name.value, settings);
      look_at_copies(broker.name.value, who, status->replication, settings);
    }
    look_at_machine(who, status->machine);
  }

  void look_at_permission(const std::string& name, const broker_settings& settings) {
    const auto target = drain_target_in(settings);
    if (!target.empty())
      add(state::draining, weight::risk, "broker " + name + " is draining into " + target,
          "See what is left with cafmq cluster drain " + name
            + ", and then stop it; or add --cancel.");
    const bool refuses_pulls = !is_permitted_by(settings, permission::read);
    if (refuses_pulls || (target.empty() && !is_permitted_by(settings, permission::write)))
      add(state::closed, weight::trouble,
          "the brokerPermission of broker " + name + " refuses "
            + (refuses_pulls ? "pulls" : "sends"),
          "Open it: cafmq config set brokerPermission=6 --broker " + name);
  }

  void look_at_store(const std::string& who, const broker_status& status,
                     const broker_settings& settings) {
    const auto& store = status.store;
    if (!store.accepts_messages && status.replication.duty == broker_duty::leading)
      add(state::sends_refused, weight::trouble,
          who + " is not accepting messages: " + store.refusal);
    const store_config defaults;
    const auto ratio = [&](const std::string& key, std::int32_t percent) {
      const auto text = setting_in(settings, "store." + key).value_or("");
      std::from_chars(text.data(), text.data() + text.size(), percent);
      return percent;
    };
    const auto refusing =
      ratio("diskSpaceWarningLevelRatio", defaults.disk_space_warning_level_ratio);
    const auto cleaning =
      ratio("diskSpaceCleanForciblyRatio", defaults.disk_space_clean_forcibly_ratio);
    const bool deletes_early = store.disk_used_percent >= cleaning
                               && setting_in(settings, "store.cleanFileForciblyEnable") == "true";
    const auto used =
      "the disk of " + who + " is " + std::to_string(store.disk_used_percent) + " % full";
    const char* remedy = "Give it a larger disk, delete unused groups and topics, or set a "
                         "retention, which also deletes unread messages.";
    if (deletes_early)
      add(state::disk_filling, weight::trouble, used + "; messages are deleted before they expire",
          remedy);
    else if (store.disk_used_percent >= std::min(cleaning, refusing))
      add(state::disk_filling, weight::trouble,
          used + "; messages are refused above " + std::to_string(refusing) + " %", remedy);
    else if (store.disk_used_percent
             >= ratio("diskMaxUsedSpaceRatio", defaults.disk_max_used_space_ratio))
      add(state::disk_filling, weight::risk, used, remedy);
    if (store.disk_used_percent > refusing)
      add(state::disk_full, weight::trouble, "disk full: " + who + " has no room for new messages",
          "Run cafmq topic delete, cafmq topic update --retention or cafmq config set "
          "fileReservedTime=HOURS, or add space: docs/troubleshooting.md");
  }

  void look_at_copies(const std::string& name, const std::string& who,
                      const replication_status& how, const broker_settings& settings) {
    if (how.copies.empty() && setting_in(settings, "broker.brokerRole") == "SYNC_MASTER")
      add(state::too_few_replicas, weight::risk, who + " is a SYNC_MASTER without a slave",
          "Start a slave: docs/replication.md");
    else if (how.copies.empty())
      add(state::other, weight::note, who + " has no slave, so its messages are on one disk only",
          "A slave keeps a second replica: docs/replication.md");
    else if (replication_in(settings).replicas_min(how.copies.size() + 1)
             == std::ssize(how.copies) + 1)
      add(state::other, weight::note, who + " needs all its replicas for each send",
          "Add a replica, so that one can fail: docs/operating.md");
    for (const auto& copy : how.copies)
      if (!copy.is_in_sync) {
        const auto slave =
          "slave " + std::to_string(copy.member) + " of broker " + name + " at " + copy.address;
        if (copy.silent_ms > slave_silence_max || copy.behind_bytes < 0)
          add(state::too_few_replicas, weight::risk,
              slave + " has been silent for " + duration_text(copy.silent_ms),
              "Start the node at " + copy.address + " again, or check the network to it.");
        else
          add(state::too_few_replicas, weight::risk,
              slave + " is " + readable_bytes(copy.behind_bytes) + " behind",
              "Until it has caught up, it cannot take over from the master.");
      }
  }

  void look_at_machine(const std::string& who, const machine_status& machine) {
    constexpr std::int64_t clock_difference_max = 2'000;
    if (machine.clock == 0) return;
    const auto ahead = machine.clock - std::clamp(machine.clock, cluster_.report.asked, now_);
    if (std::abs(ahead) > clock_difference_max)
      add(state::clock_skew, weight::risk,
          "the clock of " + who + " is " + duration_text(std::abs(ahead))
            + (ahead > 0 ? " ahead of" : " behind") + " this machine's",
          "Delayed messages are delivered, and old ones are deleted, at the wrong time. Use NTP on "
          "all machines.");
    look_at_files(who, machine);
    if (machine.certificate_ends == 0) return;
    constexpr std::int64_t days_before_end = 30;
    constexpr const char* renewal =
      "Replace the files, for example with cafmq security renew; the node reloads them.";
    const auto left = machine.certificate_ends - now_;
    if (left <= 0)
      add(state::certificate_expiring, weight::trouble,
          "the certificate of " + who + " has expired", renewal);
    else if (left < days_before_end * day_ms)
      add(state::certificate_expiring, weight::risk,
          "the certificate of " + who + " expires in " + duration_text(left), renewal);
  }

  void look_at_files(const std::string& who, const machine_status& machine) {
    constexpr const char* way_out =
      "Each connection uses one. Raise the limit: LimitNOFILE= in a systemd unit, else ulimit -n.";
    if (machine.open_files_max == 0) return; // there is no limit
    if (machine.open_files * 5 >= machine.open_files_max * 4)
      add(state::file_limit, weight::trouble,
          who + " has " + grouped(machine.open_files) + " of " + grouped(machine.open_files_max)
            + " files open",
          way_out);
    else if (machine.open_files_max < files_wanted)
      add(state::file_limit, weight::risk,
          who + " may open " + grouped(machine.open_files_max) + " files only", way_out);
  }

  void look_at_versions() {
    std::map<std::string, int> versions;
    for (const auto& one : cluster_.report.brokers)
      if (one.status) ++versions[one.status->version];
    if (versions.size() < 2) return;
    std::string all;
    for (const auto& [version, count] : versions)
      all += (all.empty() ? "" : ", ") + std::to_string(count) + " x " + version;
    add(state::other, weight::note, "the brokers have different versions: " + all,
        "This is expected during a rolling upgrade.");
  }

  const checked_cluster& cluster_;
  const wall_time_ms now_ = std::max(cluster_.report.asked, cluster_.report.answered);
  const bool has_copies_ = has_copies(cluster_.report);
  std::vector<symptom> found_;
};

} // namespace

std::vector<symptom> examine(const checked_cluster& cluster) {
  return examination{cluster}.of_cluster();
}

std::vector<symptom> examine_node(const node_figures& node, wall_time_ms now) {
  checked_cluster seen;
  seen.report.answered = now; // its own clock is never wrong
  if (node.cluster) {
    seen.report.missing = node.cluster->missing;
    seen.report.name_servers.push_back({"this node", *node.cluster, node.name_server, node.site});
  }
  if (node.controller) seen.report.controllers.push_back({{}, *node.controller});
  if (node.broker && node.broker->status) {
    const auto& status = *node.broker->status;
    const broker_info own{status.cluster, status.broker, status.broker_id, "this node"};
    seen.report.brokers.push_back({own, status});
    seen.report.settings[own.address] = node.broker->settings;
    seen.groups.groups = node.broker->groups;
    seen.groups.lanes = node.broker->lanes;
    seen.groups.details = node.broker->details;
  }
  return examination{seen}.of_node(node);
}

bool is_well(const cluster_report& report) {
  return std::ranges::none_of(examine({report, {}}), is_outage, &symptom::state);
}

std::vector<std::string> problems_of(const cluster_report& report) {
  std::vector<std::string> lines;
  for (const auto& one : examine({report, {}}))
    if (one.how_bad != weight::note)
      lines.push_back(
        one.what
        + (one.way_out.empty() ? "" : (one.what.ends_with('.') ? " " : ". ") + one.way_out));
  return lines;
}

const char* name_of(symptom::weight weight) {
  constexpr const char* names[] = {"trouble", "risk", "note"};
  return names[static_cast<std::size_t>(weight)];
}

} // namespace cafmq
