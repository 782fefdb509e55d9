#include <algorithm>
#include <set>

#include "messages/codec/record.hpp"
#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/step_table.hpp"

namespace cafmq::scenario {

namespace {

allowance cause_of(deed disk_fault) {
  switch (form_of(disk_fault).destroys) {
    case step_destroys::unflushed: return allowance::unflushed;
    case step_destroys::log_end: return allowance::torn_log;
    case step_destroys::records: return allowance::corrupt_record;
    default: return allowance::lost_disk;
  }
}

/// Writes the entries that a watch of the disks could have written. The ledger judges both alike.
class audit_inference {
public:
  explicit audit_inference(const evidence& seen) : seen_(seen) {
    for (const auto& one : seen.run.events)
      if (one.what == happening::leads) elections_.push_back(&one);
  }

  std::vector<audit_entry> infer() {
    const bool has_read_disks = seen_.run.end.has_read_disks;
    // The disks are read before each skip. Without one, a record can come and go unseen.
    const bool has_skipped =
      std::ranges::count(seen_.run.end.audit, audit_entry::kind::skipped, &audit_entry::what) > 0;
    // The newest first: a torn log loses its end.
    for (auto number = seen_.messages.size(); number-- > 0;) {
      const auto& message = seen_.messages[number];
      if (!has_read_disks) add_retries(message, number);
      if (message.outcome != send_outcome::acknowledged || message.is_at_place
          || (message.waits() && message.copies > 0))
        continue;
      if (!has_read_disks || !has_skipped) add_expiry(message);
      for (const auto& broker : broker_names(seen_.of))
        if (const auto own = seen_.broker_of(message);
            !has_read_disks && (own.empty() || own == broker))
          follow(message, broker);
    }
    return std::move(entries_);
  }

private:
  audit_entry& add(const message_fate& message, std::string_view broker, story_time at,
                   allowance cause) {
    const auto queue = message.queue == unknown ? -1 : seen_.queue(message.queue).number;
    return entries_.emplace_back(audit_entry{
      .at = at,
      .what = audit_entry::kind::destroyed,
      .message = std::string{message.name},
      .place = {seen_.role_of(message).topic, std::string{broker}, queue, message.offset},
      .cause = cause,
      .is_last = true});
  }

  bool is_ever_set(std::string_view key) const {
    return std::ranges::count(values_of(seen_.of, key), "true") > 0;
  }

  void add_expiry(const message_fate& message) {
    // The receipt of a delayed message does not say where its topic has it. The ledger decides
    // whether it could expire.
    const auto topic =
      std::ranges::find(seen_.of.topics, seen_.role_of(message).topic, &topic_role::name);
    if (message.queue == unknown ? topic == seen_.of.topics.end() || !topic->expires_at_size_limit
                                 : message.offset >= seen_.queue(message.queue).begin)
      return;
    const auto broker = seen_.broker_of(message);
    if (message.first(audit_entry::kind::removed) == nullptr) // else the disks have shown when
      add(message, broker, seen_.run.healed, {}).what = audit_entry::kind::removed;
    if (!is_ever_set("cleanFileForciblyEnable")) return;
    for (const auto& full : stalls_of(seen_.of, seen_.run))
      if (!full.is_freeze && full.to >= message.sent_at
          && broker_name_of(seen_.of, full.process) == broker)
        add(message, broker, full.from, allowance::forced_cleanup);
  }

  void add_retries(const message_fate& message, std::size_t number) {
    for (const auto& group : seen_.audiences)
      for (const auto& loss : seen_.losses)
        if (const auto& delivery = group.deliveries[number];
            delivery.failures > 0 && delivery.done_at.count() < 0 && loss.at >= delivery.begun_at
            && loss.broker == seen_.broker_of(message) && !waits_for_a_slave(seen_, loss.broker)
            && takes_one_more(loss)) {
          auto& retry = add(message, loss.broker, loss.at, cause_of(loss.what));
          retry.who = group.group;
          retry.is_last = false;
        }
  }

  bool takes_one_more(const disk_loss& loss) {
    if (destroys(loss.what, step_destroys::records)) return taken_[&loss]++ < loss.amount;
    return !destroys(loss.what, step_destroys::log_end)
           || taken_[&loss]++ <= loss.amount / static_cast<std::int64_t>(record_fixed_bytes_v1);
  }

  bool takes(const disk_loss& loss, const message_fate& message) {
    const auto survives_behind_it = [&](const message_fate& other) {
      return other.is_at_place && other.told_at <= loss.at && other.queue == message.queue
             && other.offset > message.offset;
    };
    const auto saves_it = [&](const step& one) {
      return one.what == deed::back_up && one.at > message.told_at && one.at <= loss.at
             && std::ranges::count(one.who, loss.disk) > 0;
    };
    if (loss.what == deed::restore) return std::ranges::none_of(seen_.of.steps, saves_it);
    if (loss.what == deed::tear_disk && std::ranges::any_of(seen_.messages, survives_behind_it))
      return false;
    return takes_one_more(loss);
  }

  /// Notes each disk fault and each election after which the master may lack the message.
  void follow(const message_fate& message, const std::string& broker) {
    const auto& history = seen_.replicas;
    const std::string master{message.member != unknown
                               ? seen_.master_of(message)
                               : history.master_at(broker, message.sent_at)};
    std::map<std::string_view, story_time> emptied;
    const auto holders_at = [&](story_time at) {
      std::vector<std::string> holders;
      const auto until = emptied.contains(master) ? std::min(at, emptied[master]) : at;
      for (const auto* one : members_of(seen_.of, broker))
        if ((!emptied.contains(one->name) || emptied[one->name] > at)
            && (one->name == master
                || history.could_copy(master, one->name, message.told_at, until)))
          holders.push_back(one->name);
      return holders;
    };
    const std::size_t copies = message.was_copied && waits_for_a_slave(seen_, broker) ? 2 : 1;
    for (const auto& loss : seen_.losses) {
      if (loss.broker != broker || loss.at < message.sent_at || !takes(loss, message)) continue;
      emptied.emplace(loss.disk, loss.at);
      if (emptied.size() >= copies && holders_at(loss.at).empty())
        add(message, broker, loss.at, cause_of(loss.what));
    }
    for (const auto* lead : elections_) {
      if (lead->place.broker != broker || lead->at < message.sent_at) continue;
      auto holders = holders_at(lead->at);
      if (std::ranges::count(holders, lead->who) > 0) continue;
      if (holders.empty()) // some slave has it
        for (const auto* one : members_of(seen_.of, broker))
          if (!emptied.contains(one->name)) holders.push_back(one->name);
      const auto forces = [&](const step& one) {
        return one.what == deed::force_master && one.at <= lead->at
               && history.master_at(broker, one.at) == master && one.at >= message.sent_at;
      };
      const bool is_forced =
        is_ever_set("enableElectUncleanMaster") || std::ranges::any_of(seen_.of.steps, forces);
      auto& entry = add(message, broker, lead->at,
                        is_forced ? allowance::forced_master : allowance::unreachable_replica);
      entry.successor = lead->who;
      entry.holders = std::move(holders);
    }
  }

  const evidence& seen_;
  std::vector<const event*> elections_;
  std::map<const disk_loss*, std::int64_t> taken_;
  std::vector<audit_entry> entries_;
};

} // namespace

std::vector<audit_entry> infer_audit(const evidence& seen) { return audit_inference{seen}.infer(); }

} // namespace cafmq::scenario
