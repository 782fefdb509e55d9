#pragma once

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <functional>
#include <memory>

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/handles/broker.hpp"
#include "messages/handles/replication.hpp"

namespace cafmq {

/// One attempt of a log follower to copy the metadata of a replica that does not keep it in its
/// log.
struct metadata_fetch {
  caf::scheduled_actor* self = nullptr;
  broker_handle master;
  duty_host_handle host; ///< the follower's own broker
  copy_metadata request;
  /// Called with each response. False: the attempt has ended.
  std::function<bool()> is_current;
  /// A copy is stored. False: no more are wanted.
  std::function<bool()> taken;
  std::function<void(const caf::error&)> failed;
  caf::actor_clock::time_point next_expiry_query{};
};

/// Such a master does not log what it has expired, so it is asked where its log begins.
inline void query_expiry(const std::shared_ptr<metadata_fetch>& fetch) {
  constexpr std::chrono::seconds interval{5};
  const auto now = fetch->self->clock().now();
  if (now < fetch->next_expiry_query) return;
  fetch->next_expiry_query = now + interval;
  make_request(fetch->self, fetch->master, caf::infinite, get_broker_status{})
    .then(
      [fetch](const broker_status& status) {
        if (fetch->is_current())
          caf::anon_send(caf::actor_cast<metadata_listener_handle>(fetch->host),
                         retention_applied{status.store.log_min});
      },
      [](const caf::error&) {}); // the next copy fails, too
}

inline void fetch_metadata(const std::shared_ptr<metadata_fetch>& fetch) {
  const auto fail = [fetch](const caf::error& why) {
    if (fetch->is_current()) fetch->failed(why);
  };
  const auto go_on = [fetch](const metadata_taken&) {
    if (!fetch->is_current() || !fetch->taken()) return;
    query_expiry(fetch);
    fetch_metadata(fetch);
  };
  make_request(fetch->self, fetch->master, caf::infinite, fetch->request)
    .then(
      [=](const metadata_copy& copy) {
        if (!fetch->is_current()) return;
        fetch->request.revision = copy.revision;
        make_request(fetch->self, fetch->host, caf::infinite, take_metadata{copy})
          .then(go_on, fail);
      },
      fail);
}

} // namespace cafmq
