#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/format/sparkline.hpp"

namespace cafmq {

/// Something that an operator should look into.
struct group_trouble {
  std::string words;        ///< for a table: "2 queues stuck"
  std::string sentence;     ///< what it means, and what to do
  bool is_harmless = false; ///< no message waits because of it
};

/// What is wrong with a group, the worst first. `now`: wall time, as in all functions here.
std::vector<group_trouble> troubles_of(const group_summary& group, wall_time_ms now,
                                       const std::vector<lane_status>& lanes = {},
                                       const lag_details& details = {});

/// Sentences on what may be intended: dropped topics, and FIFO topics that are read without order.
std::vector<std::string> notes_on(const group_name& group, const lag_details& details);

/// "exact", "estimated", "unknown".
const char* accuracy_name(lag_accuracy accuracy);

/// Groups in trouble first, those without members behind the others, then the healthy ones, then
/// producers; each sorted by name.
void sort_by_trouble(std::vector<group_summary>& groups, wall_time_ms now,
                     const lag_details_table& details = {});

/// What a group subscribes to: "bills, orders (paid || shipped)".
std::string subscriptions_text(const group_summary& group);

/// `group list`: a line for each group.
std::string group_table(const std::vector<group_summary>& groups, wall_time_ms now,
                        const lag_details_table& details = {});

/// `group show`: what is wrong, then all members and queues.
std::string group_report(const consumer_group& group, wall_time_ms now);

/// How fast a group consumes and how fast messages come, for somebody who looks every second.
class group_rates {
public:
  void add(const consumer_group& group, rate_history::time_point now);
  /// Two rates and the lag, each with a small chart.
  std::string render() const;

private:
  struct place {
    queue_offset consumed; ///< everything before it
    queue_offset end;
  };
  std::map<message_queue, place> places_;
  std::int64_t consumed_ = 0; ///< since the first look
  std::int64_t stored_ = 0;
  rate_history consuming_;
  rate_history storing_;
  std::vector<std::int64_t> lags_;
};

} // namespace cafmq
