#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// Changes topics, and moves groups in them, while a story goes on: one after the other, in a
/// thread of its own, because a frozen broker answers nothing.
class topic_errands {
public:
  explicit topic_errands(const client& through);
  /// Gives up what is not done.
  ~topic_errands();
  topic_errands(const topic_errands&) = delete;
  topic_errands& operator=(const topic_errands&) = delete;

  /// Pre: `what` creates, changes or deletes a topic, or moves a group in `what.topic`. When it is
  /// done there is an event `step_done`, on the monotonic clock; `index` is the step's.
  void run(const step& what, int index);
  /// The topic is to be on this broker, as soon as that can be reached.
  void add_late(const topic_role& topic, const std::string& broker);

  std::vector<event> take_events();
  /// Whether everything is done.
  bool is_idle();

private:
  void work();
  std::string change(const step& what);
  /// Waits a little; false: everything is to end.
  bool pause();

  admin admin_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> errands_; // the first one is under way
  std::vector<event> events_;
  bool is_ending_ = false;
  std::thread thread_;
};

} // namespace cafmq::scenario
