#include "runtime/testing/scenario/real/topic_errands.hpp"

#include <utility>

#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::scenario {

namespace {

constexpr std::chrono::milliseconds try_interval{50};
constexpr std::chrono::seconds try_limit{30};

} // namespace

topic_errands::topic_errands(const client& through)
    : admin_(through), thread_([this] { work(); }) {}

topic_errands::~topic_errands() {
  {
    const std::lock_guard lock{mutex_};
    is_ending_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void topic_errands::run(const step& what, int index) {
  const std::lock_guard lock{mutex_};
  errands_.push_back([this, what, index] {
    const auto problem = change(what);
    event done;
    done.at =
      std::chrono::duration_cast<story_time>(std::chrono::steady_clock::now().time_since_epoch());
    done.what = happening::step_done;
    done.text = to_text(what) + (problem.empty() ? "" : ": " + problem);
    done.step = index;
    const std::lock_guard again{mutex_};
    events_.push_back(std::move(done));
  });
  changed_.notify_all();
}

void topic_errands::add_late(const topic_role& topic, const std::string& broker) {
  const std::lock_guard lock{mutex_};
  errands_.push_back([this, topic, broker] {
    const auto limit = std::chrono::steady_clock::now() + try_limit;
    const topic_alteration wanted{topic.queues, topic.queues};
    do {
      const auto there = admin_.ensure_topic({topic.name}, wanted, {.broker = broker});
      if (there && there->is_complete()) return;
    } while (std::chrono::steady_clock::now() < limit && pause());
  });
  changed_.notify_all();
}

std::vector<event> topic_errands::take_events() {
  const std::lock_guard lock{mutex_};
  return std::exchange(events_, {});
}

bool topic_errands::is_idle() {
  const std::lock_guard lock{mutex_};
  return errands_.empty();
}

void topic_errands::work() {
  std::unique_lock lock{mutex_};
  while (true) {
    changed_.wait(lock, [this] { return is_ending_ || !errands_.empty(); });
    if (is_ending_) return;
    const auto errand = errands_.front();
    lock.unlock();
    errand();
    lock.lock();
    errands_.pop_front();
  }
}

std::string topic_errands::change(const step& what) {
  const topic_name topic{what.topic};
  if (what.what == deed::replay)
    return admin_.move_group({what.who.front()}, topic, {.place = group_target::to::first})
      .sentence();
  if (what.what == deed::delete_topic) return admin_.delete_topic(topic).sentence();
  if (what.what == deed::create_topic) {
    topic_config wanted;
    wanted.topic = topic;
    if (what.queues > 0) wanted.read_queues = wanted.write_queues = what.queues;
    return admin_.create_topic(wanted).sentence();
  }
  // Queues that go are read until they are empty.
  const auto limit = std::chrono::steady_clock::now() + try_limit;
  while (true) {
    const auto changed = admin_.update_topic(topic, {what.queues, what.queues});
    if (!changed || changed->is_complete) return changed.sentence();
    if (std::chrono::steady_clock::now() > limit) return "removed queues are still being read";
    if (!pause()) return "not completed";
  }
}

bool topic_errands::pause() {
  std::unique_lock lock{mutex_};
  return !changed_.wait_for(lock, try_interval, [this] { return is_ending_; });
}

} // namespace cafmq::scenario
