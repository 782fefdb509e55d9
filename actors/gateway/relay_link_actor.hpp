#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "actors/gateway/broker_relay_actor.hpp"
#include "actors/gateway/broker_terms.hpp"
#include "actors/gateway/gathered_acks.hpp"
#include "actors/gateway/send_pipeline_actor.hpp"

namespace cafmq::gateway {

/// Responds to a relayed send.
struct relay_ticket {
  relay_attempt attempt;
  std::function<void(const send_receipt&, const sent_messages&)> stored;

  void refused(const caf::error& why) const { attempt(why); }
};

struct ack_ticket {
  relay_attempt attempt;
  on_reply<popped_settled> done;
};

/// What a `broker_relay` knows of one run of one broker. Unanswered tries keep it alive.
struct relay_link {
  relay_link(caf::scheduled_actor* session, std::string at, const broker_handle& handle,
             session_facts known)
      : address(std::move(at)), broker(handle), facts(std::move(known)),
        is_local(handle.node() == session->node()),
        port(is_local ? broker_port{session, caf::actor_cast<gateway_host_handle>(handle), facts}
                      : broker_port{session, handle, facts}) {}

  void flush_acks();

  std::string address;
  broker_handle broker;
  session_facts facts;
  bool is_local;
  broker_port port;
  send_pipeline<relay_ticket> sends{port};
  /// Set while the requests that waited for the users run.
  std::optional<gathered_acks<ack_ticket>> acks;
  std::size_t unanswered_bytes = 0;
  std::chrono::steady_clock::time_point pinged_at{};
  bool has_open_ping = false;
  std::optional<std::chrono::steady_clock::time_point> avoided_until; ///< by sends
  std::optional<broker_terms> terms; ///< nothing: requests wait until they are read

  bool may_have_users = true;
  shared_rules users;
  bool is_fetching_users = false;
  /// What began to wait for the users after the present fetch began.
  std::vector<on_error> awaiting_users;
};

} // namespace cafmq::gateway
