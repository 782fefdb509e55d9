#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace cafmq {

/// A sorted map whose copies share their immutable leaves. A copy costs one pointer per leaf, and
/// another thread may read it while the original changes.
///
/// Any change invalidates iterators. A pointer to a value is valid until its key is set or erased.
template <class Key, class Value>
class persistent_map {
public:
  using value_type = std::pair<const Key, Value>;

private:
  using entry = std::shared_ptr<const value_type>;
  using leaf = std::vector<entry>; ///< never empty
  using leaf_list = std::vector<std::shared_ptr<const leaf>>;

public:
  class iterator {
  public:
    using value_type = persistent_map::value_type;
    using difference_type = std::ptrdiff_t;

    iterator() = default;
    iterator(typename leaf_list::const_iterator in, std::size_t index) : leaf_(in), index_(index) {}

    const value_type& operator*() const { return *(**leaf_)[index_]; }
    const value_type* operator->() const { return &**this; }
    iterator& operator++() {
      if (++index_ == (*leaf_)->size()) *this = {leaf_ + 1, 0};
      return *this;
    }
    iterator& operator--() {
      if (index_ == 0) index_ = (*--leaf_)->size();
      --index_;
      return *this;
    }
    iterator operator++(int) { return std::exchange(*this, ++iterator{*this}); }
    bool operator==(const iterator&) const = default;

  private:
    typename leaf_list::const_iterator leaf_{};
    std::size_t index_ = 0;
  };

  persistent_map() = default;
  explicit persistent_map(std::map<Key, Value> all) : size_(all.size()) {
    std::shared_ptr<leaf> last;
    for (auto& one : all) {
      if (!last || last->size() == leaf_size_max)
        leaves_.push_back(last = std::make_shared<leaf>());
      last->push_back(std::make_shared<value_type>(std::move(one)));
    }
  }

  std::size_t size() const { return size_; }
  iterator begin() const { return {leaves_.begin(), 0}; }
  iterator end() const { return {leaves_.end(), 0}; }

  template <class Name = Key>
  iterator lower_bound(const Name& key) const {
    const auto in = leaf_for(leaves_, key);
    if (in == leaves_.end()) return end();
    return {in, static_cast<std::size_t>(entry_for(**in, key) - (*in)->begin())};
  }
  template <class Name = Key>
  const Value* find(const Name& key) const {
    const auto at = lower_bound(key);
    return at != end() && at->first == key ? &at->second : nullptr;
  }
  bool contains(const Key& key) const { return find(key) != nullptr; }

  std::vector<Key> keys() const {
    std::vector<Key> result;
    result.reserve(size_);
    for (const auto& one : *this)
      result.push_back(one.first);
    return result;
  }

  const Value& set(Key key, Value value) {
    const auto next = std::make_shared<value_type>(std::move(key), std::move(value));
    replace(next->first, next);
    return next->second;
  }
  /// Whether there was such a key.
  bool erase(const Key& key) {
    if (!contains(key)) return false;
    replace(key, nullptr);
    return true;
  }

  friend bool operator==(const persistent_map& one, const persistent_map& other) {
    return one.leaves_ == other.leaves_ || std::ranges::equal(one, other);
  }

private:
  static constexpr std::size_t leaf_size_max = 128;

  /// The first one that does not end before the key.
  static auto leaf_for(auto& leaves, const auto& key) {
    return std::ranges::partition_point(leaves,
                                        [&](const auto& one) { return one->back()->first < key; });
  }
  static auto entry_for(auto& entries, const auto& key) {
    return std::ranges::partition_point(entries,
                                        [&](const entry& one) { return one->first < key; });
  }

  void replace(const Key& key, entry next) {
    auto in = leaf_for(leaves_, key);
    if (in == leaves_.end())
      in = leaves_.empty() ? leaves_.insert(in, std::make_shared<leaf>()) : in - 1;
    auto entries = **in;
    auto at = entry_for(entries, key);
    if (at != entries.end() && (*at)->first == key) at = entries.erase(at);
    if (next) entries.insert(at, std::move(next));
    size_ = size_ + entries.size() - (*in)->size();
    if (entries.empty()) return static_cast<void>(leaves_.erase(in));
    if (entries.size() > leaf_size_max) {
      const auto middle = entries.begin() + leaf_size_max / 2;
      in = leaves_.insert(in, std::make_shared<leaf>(entries.begin(), middle)) + 1;
      entries.erase(entries.begin(), middle);
    }
    *in = std::make_shared<leaf>(std::move(entries));
  }

  leaf_list leaves_;
  std::size_t size_ = 0;
};

} // namespace cafmq
