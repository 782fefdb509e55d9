#pragma once

#include <chrono>
#include <map>
#include <memory>

#include "actors/broker/store/tier/object_store.hpp"
#include "runtime/testing/simulation/deterministic_system.hpp"

namespace cafmq::simulation {

/// How one broker reaches the bucket.
struct bucket_link {
  /// Of the requests. A failed write or removal takes effect at once, up to a minute later, or
  /// never.
  std::int64_t failing_percent = 0;
  std::chrono::milliseconds delay{0}; ///< each request takes up to this much longer
};

/// An object store on virtual time. Requests overtake each other, and take effect even if their
/// process has died.
class simulated_bucket {
public:
  simulated_bucket(deterministic_system& system, random_source random)
      : system_(system), random_(std::move(random)) {}
  simulated_bucket(const simulated_bucket&) = delete;

  /// The objects below `folder`, for one life of a process.
  std::shared_ptr<object_store> connect(const std::string& process, const std::string& folder);
  /// The process has ended, and gets no more responses.
  void disconnect(const std::string& process) { responses_.erase(process); }

  std::map<std::string, bucket_link> links; ///< by process
  using object_map = std::map<std::string, byte_block>;
  const std::shared_ptr<object_map> objects = std::make_shared<object_map>();

private:
  class connection;
  using open_requests = std::map<std::int64_t, std::function<void()>>;

  deterministic_system& system_;
  random_source random_;
  std::map<std::string, std::shared_ptr<open_requests>> responses_; ///< by process
  std::int64_t requests_ = 0;
};

} // namespace cafmq::simulation
