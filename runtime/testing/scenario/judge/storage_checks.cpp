#include "runtime/testing/scenario/judge/storage_checks.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "messages/compaction.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/queue_of_place.hpp"
#include "runtime/testing/scenario/judge/replica_history.hpp"
#include "runtime/testing/scenario/judge/retention_rules.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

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

  verdict check_compaction() const {
    std::map<queue_key, const event*> model;
    for (const auto* one : confirmed_) {
      if (!is_compacted(story_, one->place.topic)) continue;
      auto& newest = model[{without_offset(one->place), key_in(one->message)}];
      if (newest == nullptr || newest->place < one->place) newest = one;
    }
    finding wrong;
    wrong.examine(std::ssize(model));
    const replica_history history{story_, run_};
    for (const auto& replica : run_.end.compacted) {
      const std::string master{history.master_at(broker_name_of(story_, replica.who), run_.healed)};
      // A learner serves no reads.
      if (is_in_standby_site(story_, replica.who) == is_in_standby_site(story_, master))
        compare(model, replica, wrong);
    }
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
        const auto& [place, message, id] = found->second;
        if (place < newest->place || (place == newest->place && message != newest->message)
            || is_outdated_copy(message, *newest))
          report("has " + message + " instead of " + newest->message);
        continue;
      }
      const bool is_deleted =
        deletes_key(number_of(newest->message)) || perhaps_deleted_.contains(key.second);
      const auto* deletion = is_deleted ? newest : copied_tombstone(*newest);
      if (deletion == nullptr
          || !retention_.may_tombstone_expire(sent_.at(deletion->message)->at, run_.healed))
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
  if (of.is_strict && !run.end.compacted.empty() && !has_step(of, {deed::delete_topic}))
    verdicts.push_back(storage_checker{of, run}.check_compaction());
  if (run.end.tier_objects > 0 || !run.end.tier_problems.empty())
    verdicts.push_back(check_bucket(run));
  for (auto& one : verdicts)
    if (!run.end.is_quiet) one = unchecked(one, "the cluster is not idle");
  return verdicts;
}

} // namespace cafmq::scenario
