#include "runtime/format/time_zone.hpp"

#include <cstdlib>
#include <filesystem>

namespace cafmq {

namespace {

constexpr std::string_view decimal_digits = "0123456789";

bool is_local_time(std::string_view time) {
  constexpr std::size_t compact_size = 14, date_size = 10;
  if (time.find_first_not_of(decimal_digits) == std::string_view::npos)
    return time.size() == compact_size;
  return time.find_first_of("Z+-", date_size) == std::string_view::npos;
}

/// POSIX's own form: a name and an offset, such as CET-1 or <+03>-3.
bool is_zone_rule(std::string_view zone) {
  constexpr std::size_t name_min = 3;
  const auto name_end =
    zone.starts_with('<')
      ? zone.find('>') + 1
      : zone.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");
  if (name_end < name_min || name_end >= zone.size()) return false;
  auto offset = zone.substr(name_end);
  if (offset.starts_with('+') || offset.starts_with('-')) offset.remove_prefix(1);
  return offset.find_first_of(decimal_digits) == 0;
}

} // namespace

std::string time_zone_problem(std::string_view time) {
  const char* const variable = std::getenv("TZ");
  std::string_view zone = variable == nullptr ? "" : variable;
  if (zone.starts_with(':')) zone.remove_prefix(1);
  if (!is_local_time(time) || zone.empty() || zone == "UTC" || zone == "GMT" || is_zone_rule(zone))
    return {};
  const char* const folder = std::getenv("TZDIR");
  const std::filesystem::path zones = folder == nullptr ? "/usr/share/zoneinfo" : folder;
  std::error_code failed;
  if (std::filesystem::is_regular_file(zones / zone, failed)) return {};
  return "the time zone TZ=" + std::string{zone}
         + " is unknown on this machine; correct it, or end the time with Z or an offset such as "
           "+01:00";
}

} // namespace cafmq
