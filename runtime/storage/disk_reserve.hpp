#pragma once

#include <cstdint>
#include <mutex>
#include <string>

namespace cafmq {

/// Room on the disk that a store keeps for what it must write when the disk is full: queues, index
/// and checkpoint, without which no old segment can be deleted, and so no room can be made. It is a
/// file, so that nobody else can take the room meanwhile. Thread-safe.
class disk_reserve {
public:
  explicit disk_reserve(const std::string& store_root) : path_(store_root + "/reserve") {}

  /// Makes the file, when it is not there and the disk has plenty of room.
  void keep();
  /// Gives the room back to the disk. False when there was none.
  bool release();

private:
  std::string path_;
  std::mutex mutex_;
  bool is_kept_ = false;
};

} // namespace cafmq
