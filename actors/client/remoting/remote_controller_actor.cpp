#include "actors/client/remoting/remote_controller_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <utility>

#include "actors/client/remoting/native_forwarding_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/controlling.hpp"

namespace cafmq::remote {

namespace {

/// A broker responds with not_supported if it does not use this controller. The next one is
/// asked then, and also if the connection has ended.
void relay(caf::scheduled_actor* self, std::vector<relay_handle> brokers, const call& what,
           const native_reader& then, const caf::error& last) {
  if (brokers.empty()) return then(last);
  const auto next = std::move(brokers.back());
  brokers.pop_back();
  make_request(self, next, caf::infinite, relay_call{what})
    .then([=](const relayed_reply& reply) { then(std::string_view{reply.body}); },
          [=](const caf::error& why) {
            if (code_of(why) == errc::not_supported || why.category() != error_category)
              return relay(self, brokers, what, then, why);
            then(why);
          });
}

caf::behavior remote_controller(caf::event_based_actor* self, const std::string& address,
                                const relay_directory& connector) {
  make_safe(self);
  forward_native_requests(self, [=](call what, const native_reader& then) {
    what.fields.emplace_back(remoting::native_controller_field, address);
    make_request(self, connector, caf::infinite, list_relays{})
      .then(
        [=](const relay_list& found) {
          relay(self, found.brokers, what, then,
                make_error(errc::broker_not_exist,
                           "no broker is connected that could reach controller " + address));
        },
        [=](const caf::error& why) { then(why); });
  });
  return {[](const caf::unit_t&) {}}; // an actor without a handler would exit
}

} // namespace

controller_handle spawn_remote_controller(caf::actor_system& system, const std::string& address,
                                          const relay_directory& connector) {
  return caf::actor_cast<controller_handle>(system.spawn(remote_controller, address, connector));
}

} // namespace cafmq::remote
