#pragma once

#include <cassert>
#include <cstddef>
#include <list>
#include <map>
#include <utility>

namespace cafmq {

/// A queue for each key, served round robin.
template <class Key, class Value>
class fair_queue {
public:
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  bool contains(const Key& key) const { return queues_.contains(key); }

  void push(const Key& key, Value value) {
    auto& queue = queues_[key];
    if (queue.empty()) turns_.push_back(key);
    queue.push_back(std::move(value));
    ++size_;
  }

  /// Pre: it is not empty.
  Value pop() {
    assert(size_ > 0);
    const auto queue = queues_.find(turns_.front());
    auto result = std::move(queue->second.front());
    queue->second.pop_front();
    --size_;
    if (queue->second.empty()) {
      queues_.erase(queue);
      turns_.pop_front();
    } else {
      turns_.splice(turns_.end(), turns_, turns_.begin());
    }
    return result;
  }

private:
  std::map<Key, std::list<Value>> queues_;
  std::list<Key> turns_;
  std::size_t size_ = 0;
};

} // namespace cafmq
