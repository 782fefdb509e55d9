#include "actors/client/remoting/remote_controller_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <utility>

#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::remote {

namespace {

using controller_inbox =
  typed_handle<controller_status(get_controller_status), reign(promote_member),
               controller_set(get_controller_set), controller_set(change_controllers),
               reign(forget_reign), replica_listing(list_replicas)>;

/// A broker responds with not_supported if it does not use this controller. The next one is
/// asked then, and also if the connection has ended.
template <class Reply>
void relay(controller_inbox::pointer self, std::vector<relay_handle> brokers, const call& what,
           caf::typed_response_promise<Reply> promise, const caf::error& last) {
  if (brokers.empty()) return static_cast<void>(promise.deliver(last));
  const auto next = std::move(brokers.back());
  brokers.pop_back();
  make_request(self, next, caf::infinite, relay_call{what})
    .then(
      [=](const relayed_reply& reply) mutable {
        auto found = remoting::decode_native<Reply>(reply.body, SIZE_MAX);
        found ? promise.deliver(std::move(*found)) : promise.deliver(std::move(found.error()));
      },
      [=](const caf::error& why) mutable {
        if (code_of(why) == errc::not_supported || why.category() != error_category)
          return relay(self, brokers, what, promise, why);
        promise.deliver(why);
      });
}

template <class Reply, class Request>
caf::result<Reply> ask_controller(controller_inbox::pointer self, const std::string& address,
                                  const relay_directory& connector, const Request& request) {
  auto what = native_call(request);
  what.fields.emplace_back(remoting::native_controller_field, address);
  auto promise = self->make_response_promise<Reply>();
  make_request(self, connector, caf::infinite, list_relays{})
    .then(
      [=](const relay_list& found) {
        relay(self, found.brokers, what, promise,
              make_error(errc::broker_not_exist,
                         "no broker is connected that could reach controller " + address));
      },
      [=](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

controller_inbox::behavior_type remote_controller(controller_inbox::pointer self,
                                                  const std::string& address,
                                                  const relay_directory& connector) {
  make_safe(self);
  return {
    [=](const get_controller_status& request) {
      return ask_controller<controller_status>(self, address, connector, request);
    },
    [=](const promote_member& request) {
      return ask_controller<reign>(self, address, connector, request);
    },
    [=](const forget_reign& request) {
      return ask_controller<reign>(self, address, connector, request);
    },
    [=](const list_replicas& request) {
      return ask_controller<replica_listing>(self, address, connector, request);
    },
    [=](const get_controller_set& request) {
      return ask_controller<controller_set>(self, address, connector, request);
    },
    [=](const change_controllers& request) {
      return ask_controller<controller_set>(self, address, connector, request);
    },
  };
}

} // namespace

controller_handle spawn_remote_controller(caf::actor_system& system, const std::string& address,
                                          const relay_directory& connector) {
  return caf::actor_cast<controller_handle>(system.spawn(remote_controller, address, connector));
}

} // namespace cafmq::remote
