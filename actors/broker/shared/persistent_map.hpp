#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cafmq {

/// A hash table of names whose copies share their immutable buckets. A copy costs at most 256
/// pointers, and another thread may read it while the original changes.
template <class Value>
class persistent_map {
public:
  std::size_t size() const { return size_; }

  const Value* find(std::string_view key) const {
    const auto found = buckets_.find(bucket_of(key));
    if (found == buckets_.end()) return nullptr;
    const auto at = std::ranges::lower_bound(*found->second, key, {}, key_of);
    return at != found->second->end() && key_of(*at) == key ? &(*at)->second : nullptr;
  }

  /// In no particular order.
  std::vector<std::string_view> keys() const {
    std::vector<std::string_view> result;
    result.reserve(size_);
    for (const auto& [number, entries] : buckets_)
      for (const auto& one : *entries)
        result.push_back(key_of(one));
    return result;
  }

  void set(const std::string& key, Value value) {
    replace(key, std::make_shared<std::pair<std::string, Value>>(key, std::move(value)));
  }
  void erase(std::string_view key) { replace(key, nullptr); }

private:
  using entry = std::shared_ptr<const std::pair<std::string, Value>>;
  using bucket = std::vector<entry>; ///< sorted

  static std::string_view key_of(const entry& one) { return one->first; }
  static std::uint8_t bucket_of(std::string_view key) {
    return static_cast<std::uint8_t>(std::hash<std::string_view>{}(key));
  }

  void replace(std::string_view key, entry next) {
    auto& shared = buckets_[bucket_of(key)];
    auto entries = shared ? *shared : bucket{};
    size_ -= entries.size();
    auto at = std::ranges::lower_bound(entries, key, {}, key_of);
    if (at != entries.end() && key_of(*at) == key) at = entries.erase(at);
    if (next) entries.insert(at, std::move(next));
    size_ += entries.size();
    shared = std::make_shared<bucket>(std::move(entries));
  }

  std::map<std::uint8_t, std::shared_ptr<const bucket>> buckets_;
  std::size_t size_ = 0;
};

} // namespace cafmq
