#pragma once

#include "actors/broker/store/tier/object_store.hpp"

namespace cafmq {

/// The operations of `object_store` as blocking calls, which several threads may make at once.
class tier_backend {
public:
  using listing = std::vector<object_store::listed_object>;

  virtual ~tier_backend() = default;

  virtual caf::expected<void> put(const std::string& name, std::string_view contents) = 0;
  /// Replaces the contents of `out`; false if there is no such object.
  virtual caf::expected<bool> get(const std::string& name, std::int64_t at, std::int64_t bytes,
                                  std::string& out) = 0;
  virtual caf::expected<listing> list(const std::string& folder) = 0;
  virtual caf::expected<void> remove(const std::string& name) = 0;
  virtual caf::expected<void> prepare() { return caf::unit; }
  /// Lets current and later calls fail early, where that is possible.
  virtual void cancel() {}
};

} // namespace cafmq
