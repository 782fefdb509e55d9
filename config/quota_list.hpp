#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "config/broker_config.hpp"
#include "config/fault_list.hpp"

namespace cafmq {

/// Rates per second by name, written as `orders:5000;audit:0;*:1000`. The entry `*` applies to each
/// other name separately, and the rate 0 means no limit.
class quota_list {
public:
  /// nullopt: an entry is malformed, or a name occurs twice.
  static std::optional<quota_list> parse(std::string_view text);

  /// 0: no limit.
  std::int64_t rate_of(std::string_view name) const;

private:
  std::map<std::string, std::int64_t, std::less<>> rates_;
};

void check_quotas(const broker_config& broker, fault_list& faults);

} // namespace cafmq
