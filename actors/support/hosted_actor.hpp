#pragma once

#include <caf/abstract_actor.hpp>
#include <caf/actor_config.hpp>
#include <caf/actor_system.hpp>
#include <caf/behavior.hpp>
#include <caf/execution_unit.hpp>
#include <caf/invoke_message_result.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/resumable.hpp>
#include <cstdint>
#include <map>
#include <utility>

namespace cafmq {

/// What all hosted actors have in common.
struct hosted {
  caf::execution_unit* host_unit = nullptr;
  /// CAF keeps the handlers of open requests in a vector, which it searches for each request and
  /// response. When that is long, `make_request` puts further ones here, by the id of the response.
  std::map<std::uint64_t, caf::behavior> response_handlers{};
};

/// Null: `actor` runs on the workers, on its own thread, or in another node.
inline caf::execution_unit* home_of(const caf::abstract_actor& actor) {
  const auto* found = dynamic_cast<const hosted*>(&actor);
  return found == nullptr ? nullptr : found->host_unit;
}

/// An actor that runs where `home` lets it run, whoever sends to it: with a middleman's multiplexer
/// as its home, in the thread that reads and writes the sockets. A wake-up of another thread costs
/// more than most of what our actors do, tens of microseconds on a virtual machine.
///
/// CAF 0.17 gives an actor to the unit of the sender, and its multiplexer keeps those alone whose
/// subtype is `io_actor`; hence the two overrides.
///
/// A home with a function `expect` is shown each message before it comes.
template <class Actor, class Home>
class hosted_actor : public Actor, public hosted {
public:
  explicit hosted_actor(caf::actor_config& config)
      : Actor(config), hosted{config.host}, home_(static_cast<Home&>(*config.host)) {}

  using Actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    if constexpr (requires { home_.expect(*what); }) home_.expect(*what);
    Actor::enqueue(std::move(what), &home_);
  }
  caf::resumable::subtype_t subtype() const override { return caf::resumable::io_actor; }

  using Actor::consume;
  caf::invoke_message_result consume(caf::mailbox_element& message) override {
    if (auto handler = response_handlers.extract(message.mid.integer_value()))
      this->add_multiplexed_response_handler(message.mid, std::move(handler.mapped()));
    return Actor::consume(message);
  }
  bool cleanup(caf::error&& reason, caf::execution_unit* unit) override {
    response_handlers.clear();
    return Actor::cleanup(std::move(reason), unit);
  }

private:
  Home& home_;
};

/// `system.spawn(behavior, arguments...)`, in `home`; null: on the scheduler's workers. A hosted
/// actor must not block.
template <class Home, class Behavior, class... Ts>
caf::infer_handle_from_fun_t<Behavior> spawn_in(Home* home, caf::actor_system& system,
                                                Behavior behavior, Ts&&... arguments) {
  if (home == nullptr) return system.spawn(behavior, std::forward<Ts>(arguments)...);
  using actor = caf::infer_impl_from_fun_t<Behavior>;
  caf::actor_config config{home};
  caf::detail::init_fun_factory<actor, Behavior> factory;
  config.init_fun = factory(std::move(behavior), std::forward<Ts>(arguments)...);
  return system.spawn_impl<hosted_actor<actor, Home>, caf::no_spawn_options>(config);
}

} // namespace cafmq
