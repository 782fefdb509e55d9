#include "runtime/storage/apache_timers.hpp"

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <unistd.h>
#include <vector>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/timer_mark.hpp"
#include "messages/delay.hpp"
#include "messages/errors.hpp"
#include "runtime/storage/apache_store.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/storage/queue_records.hpp"

// Big-endian (RocketMQ: TimerLog.java, TimerWheel.java, TimerCheckpoint.java).
//
//   unit of timerlog/  size 4 (52), previous unit of the slot 8, kind 4, time of writing 8,
//                      delay 4, log position 8, record size 4, hash of the topic 4, unused 8
//   end of its file    bytes left 4, zero 8, blank_magic 4
//   slot of timerwheel second 8, first unit 8, last unit 8, count 4, unused 4
//   timercheck         read time 8, synced end of timerlog/ 8, queue offset 8, the master's 8
//
// Slots are whole seconds. With a finer timerPrecisionMs, Apache rebuilds the wheel from the units.

namespace cafmq {

namespace {

constexpr std::int64_t timer_slot_ms = 1'000;
constexpr std::int64_t timer_unit_bytes = 52;
constexpr std::int64_t timer_blank_bytes = 16;
constexpr std::int64_t timer_slot_bytes = 32;
constexpr std::int64_t timer_slots = std::int64_t{2} * 7 * 86'400;
constexpr std::int64_t usual_timer_file_bytes = std::int64_t{100} * 1024 * 1024;
/// Apache stores a timer again before it has waited for two days, so that it outlives retention.
constexpr wall_time_ms timer_roll_ms = 86'400'000;

struct waiting_timer {
  queue_offset offset;
  wall_time_ms due = 0;
};

template <class... Numbers>
std::string big_endian_bytes(Numbers... numbers) {
  std::string result((sizeof numbers + ...), '\0');
  auto* at = reinterpret_cast<std::uint8_t*>(result.data());
  ((store_big_endian(at, numbers), at += sizeof numbers), ...);
  return result;
}

std::optional<timer_mark> newest_timer_mark(const inspection::stopped_store& store) {
  const inspection::queue_records marks{store, {{std::string{timer_marks_topic}}, {0}}};
  for (auto at = marks.end() + -1; at >= marks.first(); at = at + -1)
    if (const auto record = marks.record(at))
      if (const auto mark = read_timer_mark(record->body, record->properties)) return mark;
  return std::nullopt;
}

/// What the mark does not cover, without recalls and what they recall.
std::vector<waiting_timer> unmarked_timers(const inspection::queue_records& timers,
                                           const timer_mark& mark) {
  std::vector<waiting_timer> result;
  std::map<wall_time_ms, std::set<std::string>> recalls;
  for (auto at = std::max(mark.first, timers.first()); at < timers.end(); at = at + 1) {
    auto code = timers.unit(at).tags_code;
    if (code < timer_due_min) // a recall, or a unit that Apache has written
      if (const auto record = timers.record(at)) {
        code = timer_code(record->properties);
        if (code < 0) recalls[-code].insert(recall_name(record->properties));
      }
    if (code >= timer_due_min && !mark.covers(at, code)) result.push_back({at, code});
  }
  std::erase_if(result, [&](const waiting_timer& one) {
    const auto record = recalls.contains(one.due) ? timers.record(one.offset) : std::nullopt;
    return record && recalls.at(one.due).contains(recall_name(record->properties));
  });
  return result;
}

/// The last mark may lack the deliveries of the last second.
void drop_delivered_timers(const inspection::stopped_store& store,
                           const inspection::queue_records& timers, wall_time_ms now,
                           std::vector<waiting_timer>& waiting) {
  using identity = std::tuple<wall_time_ms, std::int32_t, std::string_view>;
  const auto identify = [](const record_view& record) {
    return identity{record.born_timestamp, record.body_crc,
                    find_property(record.properties, property::unique_key)};
  };
  std::map<local_queue, std::map<identity, queue_offset>> overdue;
  std::map<local_queue, log_position> earliest;
  for (const auto& one : waiting)
    if (const auto record = one.due <= now ? timers.record(one.offset) : std::nullopt)
      if (const auto message = bring_back(*record)) {
        overdue[message->own][identify(*record)] = one.offset;
        earliest.try_emplace(message->own, record->position);
      }
  std::set<queue_offset> delivered;
  for (const auto& [queue, wanted] : overdue) {
    const inspection::queue_records records{store, queue};
    constexpr std::int64_t looked_at_max = 100'000; // a stop must not take long
    const auto first = std::max(records.first(), records.end() + -looked_at_max);
    for (auto at = records.end() + -1;
         at >= first && records.unit(at).position > earliest.at(queue); at = at + -1)
      if (const auto record = records.record(at))
        if (const auto found = wanted.find(identify(*record));
            found != wanted.end() && record->position > timers.unit(found->second).position)
          delivered.insert(found->second);
  }
  std::erase_if(waiting, [&](const waiting_timer& one) { return delivered.contains(one.offset); });
}

/// The content of timerlog/ and timerwheel.
class timer_files {
public:
  timer_files(std::int64_t file_bytes, wall_time_ms read_time)
      : file_bytes_(file_bytes), read_time_(read_time) {}

  /// `time`: a multiple of `timer_slot_ms`.
  void add(const queue_unit& unit, wall_time_ms time, bool rolls) {
    if (const auto left = file_bytes_ - std::ssize(log_) % file_bytes_;
        left < timer_unit_bytes + timer_blank_bytes) {
      auto blank = big_endian_bytes(static_cast<std::int32_t>(left), std::int64_t{0}, blank_magic);
      blank.resize(static_cast<std::size_t>(left));
      log_ += blank;
    }
    auto& into = slots_.try_emplace(time / timer_slot_ms, slot{std::ssize(log_)}).first->second;
    const auto previous = std::exchange(into.last, std::ssize(log_));
    ++into.count;
    log_ += big_endian_bytes(static_cast<std::int32_t>(timer_unit_bytes), previous,
                             std::int32_t{rolls ? 3 : 1}, read_time_,
                             static_cast<std::int32_t>(time - read_time_), unit.position.value,
                             unit.size, std::int32_t{0}, std::int64_t{0});
  }

  bool write(const std::string& root) const {
    std::error_code problem;
    std::filesystem::remove_all(root + "/timerlog", problem);
    if (!problem) std::filesystem::create_directory(root + "/timerlog", problem);
    std::map<std::int64_t, std::string> wheel;
    for (const auto& [second, one] : slots_)
      wheel[second % timer_slots * timer_slot_bytes] =
        big_endian_bytes(second, one.first, one.last, one.count, std::int32_t{0});
    bool is_written =
      !problem && write_sparse(root + "/timerwheel", timer_slots * timer_slot_bytes, wheel);
    for (std::int64_t at = 0; is_written && at < std::ssize(log_); at += file_bytes_) {
      auto name = std::to_string(at);
      name.insert(0, 20 - name.size(), '0');
      is_written = write_sparse(
        std::filesystem::path{root} / "timerlog" / name, file_bytes_,
        {{0, log_.substr(static_cast<std::size_t>(at), static_cast<std::size_t>(file_bytes_))}});
    }
    return is_written && sync_path(root + "/timerlog") && sync_path(root);
  }

private:
  struct slot {
    std::int64_t first = 0;
    std::int64_t last = -1;
    std::int32_t count = 0;
  };

  static bool sync_path(const std::string& path) {
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    const bool is_synced = file >= 0 && ::fsync(file) == 0;
    if (file >= 0) ::close(file);
    return is_synced;
  }

  /// Apache refuses a file of another size, so the file has its size before it gets its name.
  static bool write_sparse(const std::string& path, std::int64_t size,
                           const std::map<std::int64_t, std::string>& parts) {
    const auto fresh = path.substr(0, path.rfind("/timer")) + "/timer.tmp";
    std::ofstream out{fresh, std::ios::binary | std::ios::trunc};
    for (const auto& [at, bytes] : parts)
      out.seekp(at).write(bytes.data(), std::ssize(bytes));
    out.close();
    return out && ::truncate(fresh.c_str(), size) == 0 && sync_path(fresh)
           && ::rename(fresh.c_str(), path.c_str()) == 0;
  }

  std::int64_t file_bytes_;
  wall_time_ms read_time_;
  std::string log_;
  std::map<std::int64_t, slot> slots_; ///< by second
};

caf::expected<void> write_timer_check(file_directory& store, wall_time_ms read_time,
                                      queue_offset next) {
  constexpr std::size_t page_bytes = 4'096;
  auto content = big_endian_bytes(read_time, std::int64_t{0}, next.value, next.value);
  content.resize(page_bytes);
  return store.write_small("config/timercheck", content);
}

} // namespace

caf::expected<std::int64_t> write_apache_timers(const std::string& root, wall_time_ms now) {
  std::error_code unknown;
  if (root.empty() || !std::filesystem::exists(root + "/config/timercheck", unknown)) return 0;
  const auto store = inspection::stopped_store::open(root, [](const std::string&) {});
  if (!store) return store.error();
  const inspection::queue_records timers{*store, {{std::string{timer_topic}}, {0}}};
  const auto mark = newest_timer_mark(*store);
  if (!mark || !store->ended_in_order() || timers.first() == timers.end()) return 0;
  auto waiting = unmarked_timers(timers, *mark);
  drop_delivered_timers(*store, timers, now, waiting);
  const auto hidden = std::erase_if(waiting, [&](const waiting_timer& one) {
    return timers.unit(one.offset).position.value < store->log().begin();
  });
  const auto read_time = now / timer_slot_ms * timer_slot_ms;
  const auto file_bytes = segment_bytes_in(root + "/timerlog");
  timer_files files{file_bytes > timer_unit_bytes + timer_blank_bytes ? file_bytes
                                                                      : usual_timer_file_bytes,
                    read_time};
  for (const auto& one : waiting) {
    const bool rolls = one.due - read_time >= 2 * timer_roll_ms;
    const auto time = std::max(read_time, one.due + timer_slot_ms - 1);
    files.add(timers.unit(one.offset),
              rolls ? read_time + timer_roll_ms : time / timer_slot_ms * timer_slot_ms, rolls);
  }
  // Apache goes on behind the record of the last unit. This one lies in a slot that has passed.
  files.add(timers.unit(timers.end() + -1), read_time - 60 * timer_slot_ms, false);
  file_directory directory{root};
  if (auto locked = directory.lock(); !locked) return locked.error();
  if (auto saved = write_timer_check(directory, read_time, mark->first); !saved)
    return saved.error();
  if (!files.write(root))
    return make_error(errc::io_error, root + "/timerlog or timerwheel cannot be written");
  if (auto saved = write_timer_check(directory, read_time, timers.end()); !saved)
    return saved.error();
  return static_cast<std::int64_t>(hidden);
}

} // namespace cafmq
