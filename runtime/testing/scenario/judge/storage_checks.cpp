#include "runtime/testing/scenario/judge/storage_checks.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "runtime/testing/scenario/judge/destroyed_records.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/retention_rules.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

message_place without_offset(message_place place) {
  place.offset = -1;
  return place;
}

class storage_checker {
public:
  storage_checker(const story& of, const chronicle& run)
      : story_(of), run_(run), retention_(of, run) {
    for (const auto& one : run.events) {
      if (one.what == happening::sent) sent_[one.message] = &one;
      if (one.what != happening::acknowledged && one.what != happening::in_doubt) continue;
      const auto& role = role_of(one.message);
      if (one.what == happening::in_doubt || !one.text.empty()) {
        if (role.keys > 0 && deletes_key(number_of(one.message)))
          perhaps_deleted_.insert(key_in(one.message));
      } else if (!role.transactions && role.delay.count() == 0 && role.delay_level == 0) {
        confirmed_.push_back(&one);
      }
    }
  }

  verdict check_retention() const {
    std::map<message_place, std::string_view> stored;
    for (const auto& one : run_.end.messages)
      stored[one.place] = one.message;
    finding lost;
    std::int64_t kept = 0;
    for (const auto* one : confirmed_) {
      if (is_compacted(story_, one->place.topic) || one->place.queue < 0) continue;
      lost.examine();
      const auto first = std::ranges::find_if(run_.end.audit, [&](const audit_entry& entry) {
        return entry.what == audit_entry::kind::first_offset && entry.at >= one->at
               && entry.place.offset > one->place.offset
               && without_offset(entry.place) == without_offset(one->place);
      });
      const bool was_hidden = first != run_.end.audit.end();
      kept += stored[one->place] == one->message ? 1 : 0;
      if (!was_hidden && (stored[one->place] == one->message || is_in_removed_queue(*one)))
        continue;
      const auto at = was_hidden ? first->at : run_.healed;
      if (!lost.excuses(story_, retention_.expiry(one->place.topic, sent_.at(one->message)->at, at))
          && !lost.excuses(story_, reason_to_be_gone(*one)))
        lost.add(at, one->place.broker, [&] {
          return one->message + " is no longer at offset " + std::to_string(one->place.offset)
                 + " of queue " + std::to_string(one->place.queue);
        });
    }
    return lost.as("each message is kept for its retention",
                   std::to_string(kept) + " are readable");
  }

  verdict check_compaction() const {
    std::map<queue_key, const event*> model;
    for (const auto* one : confirmed_) {
      if (!is_compacted(story_, one->place.topic)) continue;
      auto& newest = model[{without_offset(one->place), key_in(one->message)}];
      if (newest == nullptr || newest->place < one->place) newest = one;
    }
    finding wrong;
    wrong.examine(std::ssize(model));
    for (const auto& replica : run_.end.compacted)
      compare(model, replica, wrong);
    return wrong.as("each replica has the newest message of each key",
                    std::to_string(model.size()) + " keys on "
                      + std::to_string(run_.end.compacted.size()) + " replicas");
  }

private:
  using queue_key = std::pair<message_place, std::string>;

  const sender_role& role_of(const std::string& message) const {
    return std::get<sender_role>(
      std::ranges::find(story_.clients, sent_.at(message)->who, &client_role::name)->does);
  }
  std::string key_in(const std::string& message) const {
    return key_of(sent_.at(message)->who, role_of(message), number_of(message));
  }

  /// Whether a group has consumed it makes no difference.
  std::optional<allowance> reason_to_be_gone(const event& receipt) const {
    constexpr std::chrono::seconds deletion_time{3};
    for (const auto& one : story_.steps)
      if (one.what == deed::delete_topic && one.topic == receipt.place.topic
          && one.at + deletion_time >= sent_.at(receipt.message)->at)
        return allowance::deleted_topic;
    for (const auto& one : run_.end.audit) {
      if (one.message != receipt.message) continue;
      if (one.what == audit_entry::kind::resent_truncated) return allowance::operator_resend;
      if (one.what == audit_entry::kind::destroyed && one.who.empty())
        if (const auto why = reason_to_miss(one, story_)) return why;
    }
    return std::nullopt;
  }

  bool is_in_removed_queue(const event& receipt) const {
    return std::ranges::any_of(story_.steps, [&](const step& one) {
      return one.what == deed::change_topic && one.topic == receipt.place.topic
             && one.queues <= receipt.place.queue;
    });
  }

  /// Another broker name had confirmed it before `newest` was sent. Copies go by store times.
  bool is_outdated_copy(const std::string& message, const event& newest) const {
    const auto sent_at = sent_.at(newest.message)->at - std::chrono::milliseconds{1};
    return !has_step(story_, {deed::move_clock})
           && std::ranges::any_of(confirmed_, [&](const event* one) {
                return one->message == message && one->place.broker != newest.place.broker
                       && one->at < sent_at;
              });
  }

  /// The last tombstone that a drain can have copied over `newest`.
  const event* copied_tombstone(const event& newest) const {
    if (!has_step(story_, {deed::drain})) return nullptr;
    const event* last = nullptr;
    for (const auto* one : confirmed_)
      if (one->place.topic == newest.place.topic && one->place.broker != newest.place.broker
          && deletes_key(number_of(one->message)) && key_in(one->message) == key_in(newest.message)
          && one->at >= sent_.at(newest.message)->at)
        last = one;
    return last;
  }

  void compare(const std::map<queue_key, const event*>& model, const compacted_replica& replica,
               finding& wrong) const {
    const auto report = [&](const std::string& what) {
      wrong.add(run_.healed, replica.who, [&] { return replica.who + " " + what; });
    };
    std::map<queue_key, stored_message> table;
    for (std::size_t i = 0; i < replica.messages.size(); ++i) {
      const auto& one = replica.messages[i];
      table[{without_offset(one.place), key_in(one.message)}] = one;
      if (replica.by_key.empty()) continue;
      const auto& read = replica.by_key.at(i);
      if (read.message.empty() || key_in(read.message) != key_in(one.message)
          || (read.place.queue == one.place.queue && read.place < one.place))
        report("has " + one.message + ", but a read of its key returns '" + read.message + "'");
    }
    for (const auto& [key, newest] : model) {
      if (key.first.broker != broker_name_of(story_, replica.who)) continue;
      if (const auto found = table.find(key); found != table.end()) {
        // What lies behind it was stored without a confirmation.
        const auto& [place, message] = found->second;
        if (place < newest->place || (place == newest->place && message != newest->message)
            || is_outdated_copy(message, *newest))
          report("has " + message + " instead of " + newest->message);
        continue;
      }
      const bool is_deleted =
        deletes_key(number_of(newest->message)) || perhaps_deleted_.contains(key.second);
      const auto* deletion = is_deleted ? newest : copied_tombstone(*newest);
      if (deletion == nullptr
          || !wrong.excuses(
            story_, retention_.tombstone_expiry(sent_.at(deletion->message)->at, run_.healed)))
        report("lacks " + newest->message + ", the newest message of " + key.second);
    }
  }

  const story& story_;
  const chronicle& run_;
  retention_rules retention_;
  std::map<std::string, const event*> sent_;
  std::vector<const event*> confirmed_;   ///< receipts that name the place in the topic
  std::set<std::string> perhaps_deleted_; ///< keys with an unconfirmed tombstone
};

verdict check_bucket(const chronicle& run) {
  finding wrong;
  wrong.examine(run.end.tier_objects);
  for (const auto& problem : run.end.tier_problems)
    wrong.add(run.healed, {}, [&] { return problem; });
  return wrong.as("the bucket holds what the catalogs list, and nothing else",
                  std::to_string(run.end.tier_objects) + " objects");
}

} // namespace

std::vector<verdict> storage_verdicts(const story& of, const chronicle& run) {
  std::vector<verdict> verdicts;
  if (!run.end.is_quiet) return verdicts;
  // The general checks of a short scenario already look for each message at its offset.
  if (is_long_running(of)) verdicts.push_back(storage_checker{of, run}.check_retention());
  if (of.is_strict && !run.end.compacted.empty() && !has_step(of, {deed::delete_topic}))
    verdicts.push_back(storage_checker{of, run}.check_compaction());
  if (run.end.tier_objects > 0 || !run.end.tier_problems.empty())
    verdicts.push_back(check_bucket(run));
  return verdicts;
}

} // namespace cafmq::scenario
