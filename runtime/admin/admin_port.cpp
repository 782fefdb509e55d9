#include "runtime/admin/admin_port.hpp"

#include <caf/others.hpp>
#include <caf/scoped_actor.hpp>
#include <future>
#include <thread>
#include <utility>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"
#include "runtime/client/client_core.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

class blocking_batch final : public request_batch {
public:
  explicit blocking_batch(client_core& core) : self_(running_system(core)) {}

  std::size_t send(const caf::actor& to, const caf::message& request,
                   std::chrono::milliseconds limit) override {
    ids_.push_back(self_->request(to, limit, request).id());
    return ids_.size() - 1;
  }

  caf::expected<caf::message> receive(std::size_t number) override {
    caf::expected<caf::message> result{make_error(errc::request_timeout, "the request timed out")};
    caf::blocking_actor::accept_one_cond once;
    self_->varargs_receive(
      once, ids_[number], [&](caf::error& why) { result = std::move(why); },
      caf::others >> [&](caf::message_view& reply) -> caf::result<caf::message> {
        result = reply.move_content_to_message();
        return caf::delegated<caf::message>{};
      });
    return result;
  }

  bool has_response() override { return self_->has_next_message(); }

private:
  caf::scoped_actor self_;
  std::vector<caf::message_id> ids_;
};

class blocking_port final : public admin_port {
public:
  explicit blocking_port(std::shared_ptr<client_core> core) : core_(std::move(core)) {}

  const client_config& config() const override { return core_->config(); }
  client_handle routes() const override { return core_->routes(); }
  connector_handle connector() const override { return core_->connector(); }
  std::unique_ptr<request_batch> open_batch() override {
    return std::make_unique<blocking_batch>(*core_);
  }

  time_point now() const override { return std::chrono::steady_clock::now(); }
  wall_time_ms wall_now() const override { return system_wall_clock()(); }
  void sleep_for(std::chrono::milliseconds duration) override {
    std::this_thread::sleep_for(duration);
  }

  void run_together(std::size_t count, const std::function<void(std::size_t)>& work) override {
    std::vector<std::future<void>> started; // their destructors wait
    started.reserve(count);
    for (std::size_t i = 0; i < count; ++i)
      started.push_back(std::async(std::launch::async, [&work, i] {
        const visit here;
        work(i);
      }));
    for (auto& one : started)
      one.get();
  }

private:
  std::shared_ptr<client_core> core_;
};

} // namespace

std::shared_ptr<admin_port> make_blocking_port(std::shared_ptr<client_core> core) {
  return std::make_shared<blocking_port>(std::move(core));
}

} // namespace cafmq
