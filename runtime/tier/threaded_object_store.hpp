#pragma once

#include <memory>

#include "actors/broker/store/tier/object_store.hpp"
#include "runtime/backup/object_location.hpp"

namespace cafmq {

/// Runs the calls of a backend on threads, which start on demand. Reads have their own.
class threaded_object_store : public object_store {
public:
  explicit threaded_object_store(std::shared_ptr<backup::object_location> backend);
  threaded_object_store(const threaded_object_store&) = delete;
  ~threaded_object_store() override;

  void put(std::string name, byte_block contents, callback<void> done) override;
  void get(std::string name, std::int64_t at, std::int64_t bytes,
           callback<byte_block> done) override;
  void list(std::string folder, callback<std::vector<listed_object>> done) override;
  void remove(std::string name, callback<void> done) override;
  void prepare(const callback<void>& done) override;

  /// Drops all requests; no callback runs afterwards. A thread that hangs in the backend is
  /// abandoned after two seconds. It waits for the callbacks, so the first call must not come from
  /// one.
  void stop();

private:
  class pool;

  std::shared_ptr<backup::object_location> backend_;
  std::shared_ptr<pool> readers_;
  std::shared_ptr<pool> writers_;
};

} // namespace cafmq
