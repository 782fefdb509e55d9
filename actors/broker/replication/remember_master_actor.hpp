#pragma once

#include <cstdint>
#include <string>

#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/copying.hpp"
#include "messages/errors.hpp"
#include "messages/storing.hpp"

namespace cafmq {

/// Saves a slave's master among the replicas that its store knows. New controllers wait for them,
/// and they may have what is damaged here.
template <class Self>
void remember_master(Self* self, const metadata_store_handle& store, std::int64_t member,
                     const std::string& address) {
  make_request(self, store, caf::infinite, save_members{{{member, address}}})
    .then([](const metadata_saved&) {},
          [](const caf::error& why) {
            log::warn("master-not-saved",
                      "the address of the master could not be saved: ", sentence(why));
          });
}

} // namespace cafmq
