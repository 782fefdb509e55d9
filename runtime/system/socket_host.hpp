#pragma once

#include <caf/actor_system.hpp>
#include <caf/execution_unit.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/resumable.hpp>
#include <memory>
#include <vector>

namespace cafmq {

/// The home of actors that run in the thread of the sockets. CAF's loop asks the system for news of
/// the sockets after each step of a message from actor to actor; here the message goes all its way
/// first.
class socket_host : public caf::execution_unit, private caf::resumable {
public:
  explicit socket_host(caf::actor_system& system);

  void exec_later(caf::resumable* actor) override;

private:
  subtype_t subtype() const override { return io_actor; }
  resume_result resume(caf::execution_unit* loop, std::size_t messages_max) override;
  void intrusive_ptr_add_ref_impl() override {}
  void intrusive_ptr_release_impl() override {}

  caf::io::network::multiplexer& sockets_;
  std::vector<caf::resumable*> ready_;
  std::vector<caf::resumable*> running_;
  bool is_expected_ = false; ///< the loop will resume us
};

/// Where actors of `system` run that pass on what comes from sockets.
caf::execution_unit* home_at_sockets(caf::actor_system& system);

/// Keeps the home of an actor until `system` has ended. Reminders that an actor has sent to itself
/// come after its end, too, and ask its home first.
void keep_until_end(caf::actor_system& system, std::shared_ptr<caf::execution_unit> home);

} // namespace cafmq
