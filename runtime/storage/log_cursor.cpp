#include "runtime/storage/log_cursor.hpp"

#include "actors/broker/store/log/record_verification.hpp"

namespace cafmq::inspection {

readable_log source_of(const file_run& log) {
  return {[&log](log_position at) { return log.from(at.value); },
          {log.begin()},
          {log.end()},
          log.file_bytes()};
}

log_step log_cursor::next() {
  const auto at = next_;
  if (ended_) return {record_kind::invalid, at, at, 0, {}};
  auto bytes = log_->from(at.value);
  auto found = check_record(bytes, check_);
  if (found.kind == record_kind::valid && has_torn_end(found, bytes)) found = {};
  if (found.kind == record_kind::valid) {
    next_ = at + found.size;
    newest_ = found.record.store_timestamp;
  }
  if (found.kind == record_kind::blank) next_ = at + static_cast<std::int64_t>(bytes.size());
  if (found.kind == record_kind::invalid) {
    const auto behind = log_behind(source_of(*log_), at, newest_);
    next_ = behind.value_or(at);
    ended_ = !behind;
  }
  return {found.kind, at, next_, found.size, found.record};
}

std::optional<log_step> log_cursor::next_record() {
  for (;;) {
    auto step = next();
    if (step.kind == record_kind::valid) return step;
    if (step.kind == record_kind::invalid && !step.is_damage()) return std::nullopt;
  }
}

} // namespace cafmq::inspection
