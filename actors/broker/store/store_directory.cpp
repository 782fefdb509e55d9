#include "actors/broker/store/store_directory.hpp"

#include <charconv>
#include <string_view>

namespace cafmq {

namespace {
constexpr std::size_t name_digits = 20;
} // namespace

caf::expected<void> store_directory::duplicate(const std::string& from, const std::string& to) {
  const auto source = open(from);
  if (!source) return source.error();
  if (auto mapped = (*source)->map(); !mapped) return mapped;
  const auto size = (*source)->written_end();
  const auto copy = create(to, size);
  if (!copy) return copy.error();
  if (auto written = (*copy)->write(0, (*source)->view().first(static_cast<std::size_t>(size)));
      !written)
    return written;
  return (*copy)->sync();
}

std::string segment_name(std::int64_t offset) {
  auto digits = std::to_string(offset);
  return std::string(name_digits - digits.size(), '0') + digits;
}

std::optional<std::int64_t> segment_offset(std::string_view name) {
  std::int64_t offset = 0;
  auto [end, problem] = std::from_chars(name.data(), name.data() + name.size(), offset);
  if (name.size() != name_digits || problem != std::errc{} || end != name.data() + name.size())
    return std::nullopt;
  return offset;
}

} // namespace cafmq
