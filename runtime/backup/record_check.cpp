#include "runtime/backup/record_check.hpp"

#include <algorithm>

#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/sealed/retained_log.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::backup {

namespace {

using found_position = caf::expected<std::optional<log_position>>;

constexpr std::int64_t checked_window_bytes = std::int64_t{8} * 1024 * 1024;

std::span<const std::uint8_t> raw_bytes(const std::string& text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

/// What nothing intact follows is an unfinished write.
caf::expected<bool> is_followed(const snapshot_file& file, std::int64_t begin, std::int64_t at) {
  std::string window;
  if (auto read = file.read(at, std::min(2 * checked_window_bytes, file.used_bytes() - at), window);
      !read)
    return read.error();
  for (std::size_t next = 1; next < window.size(); ++next)
    if (is_record_at(check_record(raw_bytes(window).subspan(next)),
                     {begin + at + static_cast<std::int64_t>(next)}))
      return true;
  return false;
}

found_position check_segment(const snapshot_file& file, std::int64_t begin, bool is_last) {
  std::string window;
  std::int64_t at = 0;
  for (auto wanted = checked_window_bytes; at < file.used_bytes();) {
    const auto start = at;
    if (auto read = file.read(at, std::min(wanted, file.size() - at), window); !read)
      return read.error();
    auto rest = raw_bytes(window);
    auto found = check_record(rest, body_check::crc);
    for (; is_record_at(found, {begin + at}); found = check_record(rest, body_check::crc)) {
      rest = rest.subspan(static_cast<std::size_t>(found.size));
      at += found.size;
    }
    if (found.kind == record_kind::blank) break;
    if (at > start) continue;
    if (const auto stated = record_size(rest);
        stated > wanted && stated <= file.used_bytes() - at + 2) {
      wanted = stated;
      continue;
    }
    const auto is_corrupt = is_last ? is_followed(file, begin, at) : true;
    if (!is_corrupt) return is_corrupt.error();
    if (!*is_corrupt) break;
    return std::optional{log_position{begin + at}};
  }
  return std::optional<log_position>{};
}

found_position check_retained(const snapshot_file& file, std::int64_t begin) {
  std::string text;
  if (auto read = file.read(0, file.size(), text); !read) return read.error();
  const auto retained = retained_file::view(raw_bytes(text));
  if (!retained) return std::optional{log_position{begin}};
  for (std::int64_t rank = 0; rank < retained->count(); ++rank)
    if (const auto one = retained->in_log_order(rank); !is_intact_at(one.bytes, one.unit.position))
      return std::optional{one.unit.position};
  return std::optional<log_position>{};
}

} // namespace

found_position find_corrupt_record(const snapshot_file& file, bool is_last) {
  const std::string_view path = file.path();
  const auto folder = path.substr(0, path.find('/'));
  const auto begin = segment_offset(path.substr(path.find('/') + 1));
  if (begin && folder == "commitlog") return check_segment(file, *begin, is_last);
  if (begin && folder == retained_folder) return check_retained(file, *begin);
  return std::optional<log_position>{};
}

} // namespace cafmq::backup
