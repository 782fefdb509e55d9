#include "messages/remoting/status_bodies.hpp"

#include <array>
#include <cmath>
#include <nlohmann/json.hpp>
#include <numeric>
#include <utility>

#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::remoting {

namespace {

/// "1.5 GiB". Parsers of it expect a prefix, so the smallest unit is KiB.
std::string binary_size_text(std::int64_t bytes) {
  constexpr std::string_view prefixes = "KMGTPE";
  auto value = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  for (; value >= 1024; ++unit)
    value /= 1024;
  const auto tenths = std::llround(value * 10);
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " " + prefixes[unit]
         + "iB";
}

/// Apache's has rates of 10 s, a minute and ten minutes.
std::string rates_text(const message_counts& counts) {
  const auto lately = std::to_string(static_cast<double>(counts.minute) / 60);
  return lately + " " + lately + " " + std::to_string(static_cast<double>(counts.hour) / 3'600);
}

/// The upper limit of one of our classes in ms; the last has none, and gets its lower one.
double limit_ms_of(std::size_t duration_class) {
  const auto& limits = duration_counts::limits_us;
  return static_cast<double>(limits[std::min(duration_class, limits.size() - 1)]) / 1'000;
}

/// The upper limit of the class in which this share of all durations ends.
double quantile_ms(const duration_counts& times, double share) {
  const auto all = std::accumulate(times.counts.begin(), times.counts.end(), std::int64_t{0});
  std::int64_t seen = 0;
  for (std::size_t i = 0; all > 0 && i < times.counts.size(); ++i)
    if (seen += times.counts[i]; static_cast<double>(seen) >= share * static_cast<double>(all))
      return limit_ms_of(i);
  return 0;
}

/// Each of our classes goes to Apache's class that holds its upper limit.
std::string distribution_text(const duration_counts& times) {
  constexpr std::array<std::pair<const char*, double>, 13> classes{{{"<=0ms", 1},
                                                                    {"0~10ms", 10},
                                                                    {"10~50ms", 50},
                                                                    {"50~100ms", 100},
                                                                    {"100~200ms", 200},
                                                                    {"200~500ms", 500},
                                                                    {"500ms~1s", 1'000},
                                                                    {"1~2s", 2'000},
                                                                    {"2~3s", 3'000},
                                                                    {"3~4s", 4'000},
                                                                    {"4~5s", 5'000},
                                                                    {"5~10s", 10'000},
                                                                    {"10s~", 1e18}}};
  std::string text;
  std::size_t next = 0;
  for (const auto& [name, limit] : classes) {
    std::int64_t count = 0;
    for (; next < times.counts.size() && limit_ms_of(next) <= limit; ++next)
      count += times.counts[next];
    text += std::string{"["} + name
            + "]:" + std::to_string(std::min<std::int64_t>(count, INT32_MAX)) + " ";
  }
  return text;
}

/// Of thread pools and buffers that this broker does not have, and of totals from before its start.
constexpr std::array always_zero{"dispatchBehindBytes",
                                 "dispatchMaxBuffer",
                                 "getMessageEntireTimeMax",
                                 "msgGetTotalTodayMorning",
                                 "msgGetTotalYesterdayMorning",
                                 "msgPutTotalTodayMorning",
                                 "msgPutTotalYesterdayMorning",
                                 "pageCacheLockTimeMills",
                                 "pullThreadPoolQueueCapacity",
                                 "pullThreadPoolQueueHeadWaitTimeMills",
                                 "pullThreadPoolQueueSize",
                                 "queryThreadPoolQueueCapacity",
                                 "queryThreadPoolQueueHeadWaitTimeMills",
                                 "queryThreadPoolQueueSize",
                                 "remainTransientStoreBufferNumbs",
                                 "sendThreadPoolQueueCapacity",
                                 "sendThreadPoolQueueHeadWaitTimeMills",
                                 "sendThreadPoolQueueSize",
                                 "startAcceptSendRequestTimeStamp"};

} // namespace

std::string counts_body(const message_counts& counts, const message_counts& messages) {
  const auto item = [&](std::int64_t message_counts::*span, double seconds) {
    const auto sum = static_cast<double>(counts.*span);
    const auto each = messages.*span == 0 ? 0 : sum / static_cast<double>(messages.*span);
    return nlohmann::json{{"avgpt", each}, {"sum", counts.*span}, {"tps", sum / seconds}};
  };
  return nlohmann::json{{"statsDay", item(&message_counts::day, 86'400)},
                        {"statsHour", item(&message_counts::hour, 3'600)},
                        {"statsMinute", item(&message_counts::minute, 60)}}
    .dump();
}

std::string runtime_body(const broker_status& status, wall_time_ms now,
                         std::int64_t disk_total_bytes, std::int64_t disk_free_bytes) {
  using std::to_string;
  const auto& store = status.store;
  const auto& work = status.work;
  const auto in = status.messages_in.total;
  const auto disk = to_string(store.disk_used_percent / 100.0);
  std::map<std::string, std::string> table{
    {"bootTimestamp", to_string(status.started_at)},
    {"brokerActive", store.accepts_messages ? "true" : "false"},
    {"brokerVersion", to_string(stated_version)},
    {"brokerVersionDesc", "CafMQ_" + status.version},
    {"commitLogDirCapacity", "Total : " + binary_size_text(disk_total_bytes)
                               + ", Free : " + binary_size_text(disk_free_bytes) + "."},
    {"commitLogDiskRatio", disk},
    {"commitLogMaxOffset", to_string(store.log_max.value)},
    {"commitLogMinOffset", to_string(store.log_min.value)},
    {"consumeQueueDiskRatio", disk},
    {"earliestMessageTimeStamp", to_string(status.started_at)},
    {"getMissTps", rates_text({})},
    {"msgGetTotalTodayNow", to_string(status.messages_out.total)},
    {"msgPutTotalTodayNow", to_string(in)},
    {"putLatency99", to_string(quantile_ms(work.sends, 0.99))},
    {"putLatency999", to_string(quantile_ms(work.sends, 0.999))},
    {"putMessageAverageSize", to_string(in == 0 ? 0 : work.bytes_in / in)},
    {"putMessageDistributeTime", distribution_text(work.sends)},
    {"putMessageEntireTimeMax", to_string(std::llround(quantile_ms(work.sends, 1)))},
    {"putMessageSizeTotal", to_string(work.bytes_in)},
    {"putMessageTimesTotal", to_string(in)},
    {"putTps", rates_text(status.messages_in)},
    {"remainHowManyDataToFlush",
     binary_size_text(std::max<std::int64_t>(store.log_max - store.log_flushed, 0))},
    {"runtime", to_string((now - status.started_at) / 1'000) + " s"}};
  for (const auto* name : {"getFoundTps", "getTotalTps", "getTransferedTps", "getTransferredTps"})
    table[name] = rates_text(status.messages_out);
  for (const auto* name : always_zero)
    table[name] = "0";
  return nlohmann::json{{"table", table}}.dump();
}

std::string ha_status_body(const broker_status& status) {
  const auto& replication = status.replication;
  const auto end = status.store.log_max.value;
  const bool is_master =
    replication.duty == broker_duty::leading || replication.duty == broker_duty::pausing;
  auto slaves = nlohmann::json::array();
  for (const auto& one : replication.copies)
    slaves.push_back({{"addr", one.address},
                      {"diff", one.behind_bytes},
                      {"inSync", one.is_in_sync},
                      {"slaveAckOffset", end - one.behind_bytes},
                      {"transferFromWhere", end - one.behind_bytes}});
  nlohmann::json own{{"activated", !is_master && replication.behind_bytes >= 0},
                     {"maxOffset", is_master ? 0 : end}};
  if (!is_master) own["masterAddr"] = replication.master;
  return nlohmann::json{
    {"haClientRuntimeInfo", std::move(own)},
    {"haConnectionInfo", std::move(slaves)},
    {"inSyncSlaveNums", std::ranges::count_if(replication.copies, &copy_status::is_in_sync)},
    {"master", is_master},
    {"masterCommitLogMaxOffset", is_master ? end : 0}}
    .dump();
}

std::string queue_entries_body(const pulled_messages& pulled) {
  auto entries = nlohmann::json::array();
  for_each_record(pulled.records.span(), [&](const record_view& record) {
    entries.push_back({{"eval", false},
                       {"physicOffset", record.position.value},
                       {"physicSize", record.size},
                       {"tagsCode", java_hash(find_property(record.properties, property::tags))}});
  });
  return nlohmann::json{{"maxQueueIndex", pulled.max.value},
                        {"minQueueIndex", pulled.min.value},
                        {"queueData", std::move(entries)}}
    .dump();
}

} // namespace cafmq::remoting
