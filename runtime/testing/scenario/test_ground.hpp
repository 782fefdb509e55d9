#pragma once

#include <caf/error.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/scenario/test_cluster.hpp"

namespace cafmq::scenario {

/// The sender of a test cluster, as a process with links.
inline constexpr const char* test_sender = "test";

/// Where a test cluster runs: on virtual time, or with real processes. Its clients run the test's
/// own code. The caller checks the names.
class test_ground {
public:
  virtual ~test_ground() = default;

  /// Starts the name servers and brokers of `nodes`. Errors here and below: one sentence.
  virtual caf::error open(const story& nodes) = 0;
  /// Does a step now, and ends when it is done.
  virtual caf::error act(const step& what) = 0;
  virtual caf::error create_topic(const std::string& name, std::int32_t queues) = 0;
  virtual caf::error consume(const test_consumer& who, push_consumer::listener listen) = 0;
  virtual result<send_result> send(const message& m, const std::string& key) = 0;
  virtual void send_async(const message& m, producer::send_callback callback) = 0;

  /// Empty: no running replica is.
  virtual std::string master_of(const std::string& broker) = 0;
  virtual story_time now() const = 0;
  virtual bool pass_until(const std::function<bool()>& condition, story_time limit) = 0;
  /// Lets time pass until everything is consumed. Returns what is not, in a sentence.
  virtual std::string settle(story_time limit) = 0;
  /// What happened since the last call, by time.
  virtual std::vector<event> take_events() = 0;
  virtual std::vector<std::string> name_servers() const = 0;
};

/// A message of a test, as its history shows it.
std::string body_text(std::string_view body);

} // namespace cafmq::scenario
