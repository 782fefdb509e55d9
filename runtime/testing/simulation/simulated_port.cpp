#include "runtime/testing/simulation/simulated_port.hpp"

#include <algorithm>
#include <cassert>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "actors/client/routing/client_actor.hpp"

namespace cafmq::simulation {

class simulated_port::task : public std::enable_shared_from_this<task> {
public:
  task(simulated_port& port, std::function<void()> body)
      : port_(port), thread_([this, work = std::move(body)] { run(work); }) {}

  ~task() {
    is_interrupted_ = true;
    if (!has_ended_) resume();
    thread_.join();
  }

  bool has_ended() const { return has_ended_; }

  /// Returns when the task waits again, or has ended.
  void resume() {
    auto* const caller = std::exchange(port_.running_, this);
    give_turn(true);
    await_turn(false);
    port_.running_ = caller;
  }

  void resume_if_due() {
    if (is_due_ != nullptr && (*is_due_)()) resume();
  }

  /// On its own thread.
  void suspend_until(const std::function<bool()>& is_due) {
    if (!is_interrupted_ && !is_due()) {
      is_due_ = &is_due;
      give_turn(false);
      await_turn(true);
      is_due_ = nullptr;
    }
    if (is_interrupted_) throw task_interrupted{};
  }

private:
  void run(const std::function<void()>& body) {
    await_turn(true);
    try {
      body();
    } catch (const task_interrupted&) {
      assert(is_interrupted_);
    }
    has_ended_ = true;
    give_turn(false);
  }

  void give_turn(bool to_task) {
    {
      const std::lock_guard lock{mutex_};
      has_turn_ = to_task;
    }
    turn_changed_.notify_one();
  }

  void await_turn(bool of_task) {
    std::unique_lock lock{mutex_};
    turn_changed_.wait(lock, [&] { return has_turn_ == of_task; });
  }

  simulated_port& port_;
  std::mutex mutex_;
  std::condition_variable turn_changed_;
  bool has_turn_ = false; ///< only the side that has the turn uses the other fields
  bool has_ended_ = false;
  bool is_interrupted_ = false;
  const std::function<bool()>* is_due_ = nullptr; ///< null: it does not wait
  std::thread thread_;
};

class simulated_port::batch final : public request_batch {
public:
  explicit batch(simulated_port& port) : port_(port) {}

  std::size_t send(const caf::actor& to, const caf::message& request,
                   std::chrono::milliseconds limit) override {
    const auto response = std::make_shared<std::optional<caf::message>>();
    requests_.push_back({response, port_.now() + limit});
    port_.system_.post_request(to, request, [response, wake = port_.waker()](const auto& reply) {
      *response = reply;
      wake();
    });
    return requests_.size() - 1;
  }

  caf::expected<caf::message> receive(std::size_t number) override {
    auto& response = *requests_[number].response;
    port_.wait_until(requests_[number].deadline, [&] { return response.has_value(); });
    if (!response) return make_error(errc::request_timeout, "the request timed out");
    if (response->match_elements<caf::error>()) return response->get_as<caf::error>(0);
    return *response;
  }

  bool has_response() override {
    return requests_.front().response->has_value() || port_.now() >= requests_.front().deadline;
  }

private:
  struct open_request {
    std::shared_ptr<std::optional<caf::message>> response;
    time_point deadline;
  };

  simulated_port& port_;
  std::vector<open_request> requests_;
};

simulated_port::simulated_port(simulated_cluster& cluster) : system_(cluster.system) {
  config_.protocol = client_protocol::native;
  config_.namesrv_addr = cluster.name_servers();
  const auto process = system_.scheduler().process_of(operator_process);
  system_.in_process(operator_process, [&] {
    connector_ = cluster.network.spawn_connector(process);
    routes_ =
      spawn_client(system_.system(), config_, connector_, system_.random(), [](const auto&) {});
  });
  cluster.network.wake_process(process);
}

std::shared_ptr<simulated_port::task> simulated_port::start(std::function<void()> body) {
  auto started = std::make_shared<task>(*this, std::move(body));
  started->resume();
  return started;
}

bool simulated_port::has_ended(const task& one) { return one.has_ended(); }

std::unique_ptr<request_batch> simulated_port::open_batch() {
  return std::make_unique<batch>(*this);
}

std::function<void()> simulated_port::waker() const {
  assert(running_ != nullptr);
  return [waiting = running_->weak_from_this()] {
    if (const auto one = waiting.lock()) one->resume_if_due();
  };
}

void simulated_port::wait_until(time_point end, const std::function<bool()>& is_over) {
  const std::function is_due = [&] { return is_over() || now() >= end; };
  if (!is_due()) system_.later(end - now(), waker());
  running_->suspend_until(is_due);
}

void simulated_port::sleep_for(std::chrono::milliseconds duration) {
  wait_until(now() + duration, [] { return false; });
}

void simulated_port::run_together(std::size_t count, const std::function<void(std::size_t)>& work) {
  std::vector<std::exception_ptr> failures(count);
  const auto wake = waker();
  std::vector<std::shared_ptr<task>> parts; // last, so that an interruption ends them first
  parts.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    parts.push_back(start([&, i] {
      try {
        work(i);
      } catch (const task_interrupted&) {
        throw;
      } catch (...) {
        failures[i] = std::current_exception();
      }
      system_.later({}, wake);
    }));
  running_->suspend_until(
    [&] { return std::ranges::all_of(parts, [](const auto& one) { return one->has_ended(); }); });
  for (const auto& one : failures)
    if (one) std::rethrow_exception(one);
}

} // namespace cafmq::simulation
