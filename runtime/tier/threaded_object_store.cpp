#include "runtime/tier/threaded_object_store.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "actors/support/thread_name.hpp"

namespace cafmq {

class threaded_object_store::pool : public std::enable_shared_from_this<pool> {
public:
  explicit pool(std::size_t threads_max) : threads_max_(threads_max) {}

  template <class T, class Call>
  void submit(callback<T> done, Call call) {
    const auto outcome = std::make_shared<caf::expected<T>>(
      make_error(errc::io_error, "the broker has no memory or thread for a request to its tier"));
    add({[outcome, call = std::move(call)] { *outcome = call(); },
         [outcome, done = std::move(done)] { done(std::move(*outcome)); }});
  }

  void stop(std::chrono::steady_clock::time_point deadline) {
    std::deque<job> dropped; // destroyed without the lock
    std::unique_lock lock{mutex_};
    if (std::exchange(is_stopped_, true)) return;
    dropped.swap(waiting_);
    has_work_.notify_all();
    has_progress_.wait_until(lock, deadline, [this] { return busy_ == 0; });
    has_progress_.wait(lock, [this] { return reporting_ == 0; });
    const bool is_hung = is_abandoned_ = busy_ > 0;
    lock.unlock();
    for (auto& one : threads_)
      if (is_hung)
        one.detach();
      else
        one.join();
  }

private:
  struct job {
    std::function<void()> call;
    std::function<void()> report;
  };

  void add(job next) {
    std::unique_lock lock{mutex_};
    if (is_stopped_) return;
    if (busy_ + waiting_.size() >= threads_.size() && threads_.size() < threads_max_) {
      try {
        threads_.emplace_back([self = shared_from_this()] { self->work(); });
      } catch (const std::system_error&) {
        if (threads_.empty()) {
          lock.unlock();
          return next.report();
        }
      }
    }
    waiting_.push_back(std::move(next));
    has_work_.notify_one();
  }

  void work() {
    name_this_thread("tier");
    for (std::unique_lock lock{mutex_};;) {
      has_work_.wait(lock, [this] { return is_stopped_ || !waiting_.empty(); });
      if (is_stopped_) return;
      auto next = std::move(waiting_.front());
      waiting_.pop_front();
      ++busy_;
      lock.unlock();
      try {
        next.call();
      } catch (const std::bad_alloc&) {
        next.call = nullptr; // the outcome stays an error
      }
      lock.lock();
      // Its callback may refer to an actor system that is gone, so it is not even destroyed.
      if (is_abandoned_) return static_cast<void>(new job{std::move(next)});
      const bool is_wanted = !is_stopped_;
      ++reporting_;
      lock.unlock();
      if (is_wanted) next.report();
      next = {};
      lock.lock();
      --reporting_;
      --busy_;
      has_progress_.notify_all();
    }
  }

  const std::size_t threads_max_;
  std::mutex mutex_;
  std::condition_variable has_work_, has_progress_;
  std::deque<job> waiting_; ///< the store limits its requests in flight
  std::vector<std::thread> threads_;
  std::size_t busy_ = 0;
  std::size_t reporting_ = 0; ///< of the busy threads
  bool is_stopped_ = false;
  bool is_abandoned_ = false;
};

namespace {

constexpr std::size_t tier_readers_max = 32;
constexpr std::size_t tier_writers_max = 4;

} // namespace

threaded_object_store::threaded_object_store(std::shared_ptr<backup::object_location> backend)
    : backend_(std::move(backend)), readers_(std::make_shared<pool>(tier_readers_max)),
      writers_(std::make_shared<pool>(tier_writers_max)) {}

threaded_object_store::~threaded_object_store() { stop(); }

void threaded_object_store::stop() {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{2};
  backend_->cancel();
  readers_->stop(deadline);
  writers_->stop(deadline);
}

void threaded_object_store::put(std::string name, byte_block contents, callback<void> done) {
  writers_->submit(std::move(done), [=, to = backend_] { return to->put(name, contents.view()); });
}

void threaded_object_store::get(std::string name, std::int64_t at, std::int64_t bytes,
                                callback<byte_block> done) {
  readers_->submit(std::move(done), [=, from = backend_]() -> caf::expected<byte_block> {
    std::string part;
    if (at < 0 || bytes <= 0) // from a stored catalog or listing
      return make_error(errc::store_corrupt, "object " + name + " has no such range");
    part.reserve(static_cast<std::size_t>(bytes));
    const auto found =
      from->get_range(name, static_cast<std::size_t>(at), static_cast<std::size_t>(bytes), part);
    if (!found && code_of(found.error()) != errc::store_corrupt)
      return make_error(errc::io_error, sentence(found.error()));
    if (!found) return found.error();
    if (!*found) return make_error(errc::message_not_found, "the tier has no object " + name);
    const auto* begin = reinterpret_cast<const std::uint8_t*>(part.data());
    return byte_block{byte_block::bytes(begin, begin + part.size())};
  });
}

void threaded_object_store::list(std::string folder, callback<std::vector<listed_object>> done) {
  writers_->submit(std::move(done),
                   [=, in = backend_]() -> caf::expected<std::vector<listed_object>> {
                     std::vector<listed_object> found;
                     const auto add = [&](const std::string& name, std::int64_t bytes) {
                       found.push_back({name, bytes});
                     };
                     if (const auto listed = in->list(folder, add); !listed) return listed.error();
                     return found;
                   });
}

void threaded_object_store::remove(std::string name, callback<void> done) {
  writers_->submit(std::move(done), [=, from = backend_] { return from->remove(name); });
}

void threaded_object_store::prepare(const callback<void>& done) {
  writers_->submit(done, [in = backend_] { return in->begin_writing(); });
}

} // namespace cafmq
