#include "actors/rules/definition_rules.hpp"

#include "messages/admin/settings.hpp"

namespace cafmq {

std::optional<std::string> setting_in(const broker_settings& settings, const std::string& key) {
  const auto start = key + "=";
  for (const auto& line : settings.lines)
    if (line.starts_with(start)) return line.substr(start.size());
  return std::nullopt;
}

} // namespace cafmq
