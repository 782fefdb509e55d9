#include "actors/broker/store/deleted_topics.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "actors/broker/store/small_files.hpp"
#include "messages/codec/text_checksum.hpp"

namespace cafmq {

caf::expected<void> deleted_topics::load() {
  auto text = directory_.read_small(deletions_path);
  if (!text) return text.error();
  if (!*text) return caf::unit;
  auto read = read_deletions_json(**text);
  if (!read) return read.error();
  deletions_ = std::move(*read);
  return caf::unit;
}

log_position deleted_topics::newest() const {
  log_position result;
  for (const auto& [topic, log_end] : deletions_.log_ends)
    result = std::max(result, log_end);
  return result;
}

caf::expected<void> deleted_topics::prepare(std::string_view topic, log_position log_end) {
  const std::lock_guard file{file_mutex_};
  auto changed = with_prepared(deletions_);
  changed.log_ends.insert_or_assign(std::string{topic}, log_end);
  if (auto written = write(changed); !written) return written;
  const std::lock_guard lock{mutex_};
  prepared_.log_ends.insert_or_assign(std::string{topic}, log_end);
  return caf::unit;
}

caf::expected<void> deleted_topics::add(std::string_view topic, log_position log_end) {
  if (const std::lock_guard lock{mutex_}; prepared_.covers(topic, log_end + -1)) {
    deletions_.log_ends.insert_or_assign(std::string{topic}, log_end);
    std::erase_if(prepared_.log_ends,
                  [&](const auto& one) { return one.first == topic && one.second == log_end; });
    return caf::unit;
  }
  auto changed = deletions_;
  changed.log_ends.insert_or_assign(std::string{topic}, log_end);
  return replace(std::move(changed));
}

caf::expected<void> deleted_topics::confine(log_position begin, log_position end) {
  auto changed = deletions_;
  for (auto& [topic, log_end] : changed.log_ends)
    log_end = std::min(log_end, end);
  std::erase_if(changed.log_ends, [=](const auto& entry) { return entry.second <= begin; });
  if (changed == deletions_) return caf::unit;
  return replace(std::move(changed));
}

bool deleted_topics::forget_before(log_position begin) {
  const std::lock_guard lock{mutex_};
  return std::erase_if(deletions_.log_ends, [=](const auto& one) { return one.second <= begin; })
         > 0;
}

caf::expected<void> deleted_topics::save() {
  const std::lock_guard file{file_mutex_};
  return write(with_prepared(deletions_));
}

topic_deletions deleted_topics::with_prepared(const topic_deletions& some) const {
  const std::lock_guard lock{mutex_};
  auto result = some;
  for (const auto& [topic, log_end] : prepared_.log_ends)
    result.log_ends.insert_or_assign(topic, log_end);
  return result;
}

caf::expected<void> deleted_topics::write(const topic_deletions& all) {
  return directory_.write_small(deletions_path, with_text_checksum(write_deletions_json(all)));
}

caf::expected<void> deleted_topics::replace(topic_deletions changed) {
  const std::lock_guard file{file_mutex_};
  auto written = write(with_prepared(changed));
  if (!written) return written;
  std::lock_guard lock{mutex_};
  deletions_ = std::move(changed);
  return caf::unit;
}

} // namespace cafmq
