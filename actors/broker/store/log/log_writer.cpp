#include "actors/broker/store/log/log_writer.hpp"

#include <cassert>
#include <utility>

#include "messages/append_bytes.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {
/// More is written early, so that it stays in the processor's cache.
constexpr std::size_t gathered_bytes_max = 1024 * 1024;
} // namespace

void log_writer::start_at(log_position end) {
  gathered_.clear();
  borrowed_ = {};
  end_ = written_ = end;
}

bool log_writer::has_room(std::int64_t bytes) const {
  return !log_.empty() && bytes + blank_bytes <= log_.capacity() - end_;
}

caf::expected<void> log_writer::make_room(std::int64_t bytes) {
  if (has_room(bytes)) return caf::unit;
  if (!log_.empty() && end_ > log_.capacity())
    return make_error(errc::io_error, "a truncation of the log was cut short");
  if (!log_.empty() && end_ < log_.capacity())
    if (auto closed = close_segment(); !closed) return closed;
  if (auto written = write_out(); !written) return written;
  return log_.add_segment(end_);
}

caf::expected<void> log_writer::close_segment() {
  copy_borrowed();
  const auto left = log_.capacity() - end_;
  assert(left >= 0);
  if (left >= blank_bytes) { // damaged bytes of another replica may leave less
    const auto at = gathered_.size();
    gathered_.resize(at + blank_bytes);
    write_blank(std::span{gathered_}.subspan(at), static_cast<std::int32_t>(left));
  }
  if (auto written = write_out(); !written) return written;
  end_ = written_ = log_.capacity();
  return caf::unit;
}

std::span<std::uint8_t> log_writer::append(std::span<const std::uint8_t> records) {
  assert(std::ssize(records) <= log_.capacity() - end_);
  assert(end_ - written_ == std::ssize(gathered_) + std::ssize(borrowed_));
  copy_borrowed();
  const auto at = gathered_.size();
  append_bytes(gathered_, records);
  end_ = end_ + static_cast<std::int64_t>(records.size());
  return std::span{gathered_}.subspan(at);
}

void log_writer::append_borrowed(std::span<const std::uint8_t> records) {
  assert(std::ssize(records) <= log_.capacity() - end_);
  if (borrowed_.empty() && gathered_.empty()) borrowed_ = records.first(0);
  if (!gathered_.empty() || borrowed_.data() + borrowed_.size() != records.data())
    return static_cast<void>(append(records));
  borrowed_ = {borrowed_.data(), borrowed_.size() + records.size()};
  end_ = end_ + std::ssize(records);
}

void log_writer::copy_borrowed() {
  const auto bytes = std::exchange(borrowed_, {});
  append_bytes(gathered_, bytes);
}

void log_writer::drop_last(std::size_t bytes) {
  assert(borrowed_.empty() && bytes <= gathered_.size());
  gathered_.resize(gathered_.size() - bytes);
  end_ = end_ + -static_cast<std::int64_t>(bytes);
}

bool log_writer::is_full() const { return gathered_.size() >= gathered_bytes_max; }

caf::expected<void> log_writer::write_out() {
  assert(borrowed_.empty() || gathered_.empty());
  const auto bytes = borrowed_.empty() ? std::span<const std::uint8_t>{gathered_} : borrowed_;
  if (bytes.empty()) return caf::unit;
  if (auto written = log_.write(written_, bytes); !written) {
    copy_borrowed();
    return written;
  }
  written_ = written_ + std::ssize(bytes);
  gathered_.clear();
  borrowed_ = {};
  return caf::unit;
}

} // namespace cafmq
