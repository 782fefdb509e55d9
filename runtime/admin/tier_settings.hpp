#pragma once

#include "actors/rules/definition_rules.hpp"
#include "messages/admin/settings.hpp"
#include "messages/topic_retention.hpp"

namespace cafmq {

/// Empty if the broker has no tier.
inline std::string tier_in(const broker_settings& settings) {
  return setting_in(settings, "store.tieredStoreFilePath").value_or("");
}

/// How long a broker keeps the topics that have no retention of their own.
inline std::chrono::seconds default_retention_in(const broker_settings& settings) {
  const auto value = [&](const char* key) {
    return parse_retention(setting_in(settings, key).value_or("")).value_or(topic_retention_max);
  };
  const auto local = value("store.fileReservedTime");
  return tier_in(settings).empty() ? local
                                   : std::max(local, value("store.tieredStoreFileReservedTime"));
}

} // namespace cafmq
