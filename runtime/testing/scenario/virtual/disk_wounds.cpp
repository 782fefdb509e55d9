#include "runtime/testing/scenario/virtual/disk_wounds.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "actors/broker/store/recovery/trailing_zeros.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::scenario {

namespace {

struct segment {
  store_file_ptr file;
  std::span<const std::uint8_t> bytes;
};

caf::expected<std::vector<segment>> segments_of(store_directory& disk) {
  constexpr auto folder = "commitlog";
  auto listed = disk.files(folder);
  if (!listed) return listed.error();
  std::vector<segment> result;
  for (const auto& one : *listed) {
    auto file = disk.open(std::string{folder} + "/" + one.name);
    if (!file) return file.error();
    if (auto mapped = (*file)->map(); !mapped) return mapped.error();
    const auto bytes = (*file)->view();
    result.push_back({std::move(*file), bytes});
  }
  return result;
}

struct body_place {
  const segment* where;
  std::int64_t at;
  std::int64_t size;
};

std::vector<body_place> bodies_in(const segment& where) {
  std::vector<body_place> result;
  for (auto rest = where.bytes; !rest.empty();) {
    const auto checked = check_record(rest);
    if (checked.kind != record_kind::valid) break;
    const auto& body = checked.record.body;
    const auto* begin = reinterpret_cast<const std::uint8_t*>(body.data());
    if (!body.empty())
      result.push_back(
        {&where, begin - where.bytes.data(), static_cast<std::int64_t>(body.size())});
    rest = rest.subspan(static_cast<std::size_t>(checked.size));
  }
  return result;
}

/// The size of the last message; 0: there is none.
std::int64_t last_record_size(const segment& where) {
  std::int64_t size = 0;
  for (auto rest = where.bytes; !rest.empty();) {
    const auto checked = check_record(rest);
    if (checked.kind != record_kind::valid) break;
    size = checked.size;
    rest = rest.subspan(static_cast<std::size_t>(size));
  }
  return size;
}

} // namespace

caf::error tear_log(store_directory& disk, std::int64_t bytes, const random_source& random) {
  auto segments = segments_of(disk);
  if (!segments) return segments.error();
  for (auto i = segments->rbegin(); i != segments->rend(); ++i) {
    const auto end = std::ssize(without_trailing_zeros(i->bytes));
    if (end == 0) continue; // a segment that was only begun
    if (bytes == 0) {
      const auto size = std::max<std::int64_t>(1, last_record_size(*i));
      bytes = 1 + static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(size));
    }
    if (auto torn = i->file->zero_from(std::max<std::int64_t>(0, end - bytes)); !torn)
      return torn.error();
    auto synced = i->file->sync();
    return synced ? caf::error{} : synced.error();
  }
  return make_error(errc::invalid_parameter, "the log is empty: there is nothing to tear");
}

caf::error damage_log(store_directory& disk, std::int64_t count, const random_source& random) {
  auto segments = segments_of(disk);
  if (!segments) return segments.error();
  std::vector<body_place> bodies;
  for (const auto& one : *segments) {
    const auto more = bodies_in(one);
    bodies.insert(bodies.end(), more.begin(), more.end());
  }
  if (static_cast<std::int64_t>(bodies.size()) < count)
    return make_error(errc::invalid_parameter, "the log has only " + std::to_string(bodies.size())
                                                 + " messages that could be corrupted");
  for (; count > 0; --count) {
    const auto chosen = bodies.begin() + static_cast<std::ptrdiff_t>(random() % bodies.size());
    const auto at =
      chosen->at + static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(chosen->size));
    const std::array<std::uint8_t, 1> flipped{static_cast<std::uint8_t>(
      chosen->where->bytes[static_cast<std::size_t>(at)] ^ (1U << random() % 8))};
    if (auto written = chosen->where->file->write(at, flipped); !written) return written.error();
    if (auto synced = chosen->where->file->sync(); !synced) return synced.error();
    bodies.erase(chosen);
  }
  return {};
}

} // namespace cafmq::scenario
