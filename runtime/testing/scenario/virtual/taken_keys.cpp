#include "runtime/testing/scenario/virtual/taken_keys.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "messages/delay.hpp"
#include "runtime/testing/scenario/outbox.hpp"
#include "runtime/testing/scenario/virtual/log_contents.hpp"

namespace cafmq::scenario {

void note_taken_keys(simulation::simulated_cluster& cluster, const story& of,
                     const std::function<std::string(const std::string&)>& master_of,
                     story_time now, std::vector<audit_entry>& audit) {
  using kind = audit_entry::kind;
  using std::chrono::milliseconds;
  if (std::ranges::none_of(of.clients, [&](const auto& one) { return repeats_keys(of, one); }))
    return;
  story_time start = milliseconds{cluster.system.wall_now()} - now;
  for (const auto& one : audit)
    if (one.what == kind::skipped) start -= one.length;
  std::vector<audit_entry> found;
  const auto note = [&](kind what, const audit_entry& record) {
    const auto& topic = record.place.topic;
    if (record.message.empty()
        || (window_of(of, topic).count() == 0 && topic != timer_topic && topic != schedule_topic))
      return;
    found.push_back({.at = now,
                     .what = what,
                     .message = record.message,
                     .place = record.place,
                     .length = milliseconds{record.stored_at} - start});
  };
  // A stale replica may expire a record that its master has discarded.
  std::set<std::tuple<message_place, std::int64_t>> discarded;
  for (const auto& one : audit)
    if (one.what == kind::destroyed || one.what == kind::set_aside) {
      discarded.emplace(one.place, one.stored_at);
      note(kind::key_lost, one);
    }
  for (const auto& one : audit)
    if (one.what == kind::removed && one.who.empty()
        && !discarded.contains({one.place, one.stored_at}))
      note(kind::key_taken, one);
  for (const auto& broker : broker_names(of))
    if (const auto master = master_of(broker); !master.empty())
      for (const auto& [key, one] : contents_of(cluster, of, {master}).records)
        if (one.who.empty()) note(kind::key_taken, one);
  audit.insert(audit.end(), found.begin(), found.end());
}

} // namespace cafmq::scenario
