#include "runtime/admin/reports/checkup.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "config/store_config.hpp"
#include "messages/duration_text.hpp"
#include "runtime/admin/reports/group_report.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

using weight = symptom::weight;

constexpr std::int64_t day_ms = 24 * 60 * 60 * 1'000;
constexpr std::int64_t slave_silence_max = 10'000;
constexpr std::int64_t files_wanted = 10'000;

class examination {
public:
  explicit examination(const checked_cluster& cluster) : cluster_(cluster) {}

  std::vector<symptom> run() {
    if (cluster_.report.brokers.empty() && cluster_.report.missing.empty())
      add(weight::trouble, "no broker is registered", "Start one: cafmq node --config FILE");
    for (const auto& broker : cluster_.report.missing)
      add(weight::trouble,
          "broker " + broker.broker.value + " at " + broker.address + " has been missing for "
            + duration_text(broker.missing_ms),
          way_back_of(broker, cluster_.report));
    for (const auto& sentence : problems_of(cluster_.report))
      add(weight::trouble, sentence);
    for (const auto& [broker, status] : cluster_.report.brokers) {
      const auto who = "broker " + broker.name.value + " at " + broker.address;
      if (!status) {
        add(weight::trouble, who + " does not respond: " + status.sentence(),
            "Check that its process is running and its machine is healthy.");
        continue;
      }
      look_at_store(who, *status);
      look_at_copies(who, *status);
      look_at_machine(who, status->machine);
    }
    look_at_versions();
    for (const auto& group : cluster_.groups.groups)
      for (const auto& trouble : troubles_of(group, now_))
        add(weight::trouble, "group " + group.group.value + ": " + trouble.sentence, {},
            group.group.value);
    for (const auto& [group, waiting, all] : cluster_.dead_letters)
      if (waiting > 0)
        add(weight::risk, "group " + group.value + " has " + grouped(waiting) + " dead letters",
            "Find the cause, then resend them: cafmq dead-letter show " + group.value, group.value);
    std::ranges::stable_sort(found_, {}, &symptom::how_bad);
    return std::move(found_);
  }

private:
  void add(weight how_bad, std::string what, std::string way_out = {}, std::string group = {}) {
    found_.push_back({how_bad, std::move(what), std::move(way_out), std::move(group)});
  }

  void look_at_store(const std::string& who, const broker_status& status) {
    const auto& store = status.store;
    if (!store.accepts_messages && status.replication.duty == broker_duty::leading)
      add(weight::trouble, who + " is not accepting messages: " + store.refusal);
    const store_config limits;
    const auto used =
      "the disk of " + who + " is " + std::to_string(store.disk_used_percent) + " % full";
    if (store.disk_used_percent >= limits.disk_space_clean_forcibly_ratio)
      add(weight::trouble, used + "; messages are deleted before they expire, or refused",
          "Free space, give it a larger disk, or lower store.fileReservedTime.");
    else if (store.disk_used_percent >= limits.disk_max_used_space_ratio)
      add(weight::risk, used,
          "Free space, give it a larger disk, or lower store.fileReservedTime.");
  }

  void look_at_copies(const std::string& who, const broker_status& status) {
    const auto& how = status.replication;
    if (how.duty != broker_duty::leading) return;
    if (how.copies.empty())
      add(weight::note, who + " has no slave, so its messages are on one disk only",
          "A slave keeps a second replica: docs/replication.md");
    for (const auto& copy : how.copies)
      if (!copy.is_in_sync) {
        const auto slave = "slave " + std::to_string(copy.member) + " of " + who;
        if (copy.silent_ms > slave_silence_max || copy.behind_bytes < 0)
          add(weight::risk, slave + " has been silent for " + duration_text(copy.silent_ms),
              "Start the node at " + copy.address + " again.");
        else
          add(weight::risk, slave + " is " + readable_bytes(copy.behind_bytes) + " behind",
              "Until it has caught up, it cannot take over from the master.");
      }
  }

  void look_at_machine(const std::string& who, const machine_status& machine) {
    constexpr std::int64_t clock_difference_max = 2'000;
    if (machine.clock == 0) return;
    const auto ahead = machine.clock - std::clamp(machine.clock, cluster_.report.asked, now_);
    if (std::abs(ahead) > clock_difference_max)
      add(weight::risk,
          "the clock of " + who + " is " + duration_text(std::abs(ahead))
            + (ahead > 0 ? " ahead of" : " behind") + " this machine's",
          "Delayed messages are delivered, and old ones are deleted, at the wrong time. Use NTP on "
          "all machines.");
    look_at_files(who, machine);
    if (machine.certificate_ends == 0) return;
    constexpr std::int64_t days_before_end = 30;
    const auto left = machine.certificate_ends - now_;
    if (left <= 0)
      add(weight::trouble, "the certificate of " + who + " has expired",
          "Replace the files and restart the node.");
    else if (left < days_before_end * day_ms)
      add(weight::risk, "the certificate of " + who + " expires in " + duration_text(left),
          "Replace the files and restart the node.");
  }

  void look_at_files(const std::string& who, const machine_status& machine) {
    constexpr const char* way_out =
      "Each connection uses one. Raise the limit: LimitNOFILE= in a systemd unit, else ulimit -n.";
    if (machine.open_files_max == 0) return; // there is no limit
    if (machine.open_files * 5 >= machine.open_files_max * 4)
      add(weight::trouble,
          who + " has " + grouped(machine.open_files) + " of " + grouped(machine.open_files_max)
            + " files open",
          way_out);
    else if (machine.open_files_max < files_wanted)
      add(weight::risk, who + " may open " + grouped(machine.open_files_max) + " files only",
          way_out);
  }

  void look_at_versions() {
    std::map<std::string, int> versions;
    for (const auto& one : cluster_.report.brokers)
      if (one.status) ++versions[one.status->version];
    if (versions.size() < 2) return;
    std::string all;
    for (const auto& [version, count] : versions)
      all += (all.empty() ? "" : ", ") + std::to_string(count) + " x " + version;
    add(weight::note, "the brokers have different versions: " + all,
        "This is expected during a rolling upgrade.");
  }

  const checked_cluster& cluster_;
  const wall_time_ms now_ = std::max(cluster_.report.asked, cluster_.report.answered);
  std::vector<symptom> found_;
};

} // namespace

std::vector<symptom> examine(const checked_cluster& cluster) { return examination{cluster}.run(); }

const char* name_of(symptom::weight weight) {
  constexpr const char* names[] = {"trouble", "risk", "note"};
  return names[static_cast<std::size_t>(weight)];
}

} // namespace cafmq
