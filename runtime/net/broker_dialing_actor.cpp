#include "runtime/net/broker_dialing_actor.hpp"

#include <memory>
#include <utility>

#include "actors/support/request_actor.hpp"
#include "runtime/net/call_after_actor.hpp"

namespace cafmq {

namespace {

/// After this time, the addresses of an earlier response are dialed.
constexpr std::chrono::milliseconds address_lookup_patience{500};
constexpr std::chrono::seconds address_lookup_limit{10};
constexpr std::size_t mapped_replicas_max = 10'000;
/// A firewall can drop packets to the client address, so the other dial does not wait for its end.
constexpr std::chrono::milliseconds second_dial_delay{500};

struct dial_race {
  std::string node_address;
  mapped_replica replica;
  broker_dialing::dialer dial;
  broker_dialing::on_link then; ///< null once it was called
  int started = 0;
  caf::error first_failure{};
};

/// Turn 0 is the client address and turn 1 the node address. Each happens at most once.
void dial_in_turn(caf::scheduled_actor* self, const std::shared_ptr<dial_race>& race, int turn) {
  if (!race->then || race->started != turn) return;
  ++race->started;
  const auto address = turn == 0 ? race->replica.client_address : race->node_address;
  if (turn == 0) call_after(self, second_dial_delay, [=] { dial_in_turn(self, race, 1); });
  race->dial(address, [=](const caf::expected<broker_link>& link) {
    if (!race->then) return;
    if (link && to_string(link->handle.node()) == race->replica.process)
      return std::exchange(race->then, nullptr)(link);
    const auto why = link
                       ? make_error(errc::broker_not_exist, "another broker listens at " + address)
                       : link.error();
    if (const auto first = std::exchange(race->first_failure, why))
      return std::exchange(race->then, nullptr)(
        make_error(code_of(turn == 0 ? why : first), sentence(first) + "; " + sentence(why)));
    dial_in_turn(self, race, 1);
  });
}

} // namespace

void broker_dialing::add_name_server(caf::scheduled_actor* self, const std::string& address,
                                     const name_server_link& link) {
  if (!link.is_native) return;
  name_servers_[address] = link.handle.address();
  refresh(self, link.handle.address(), [] {});
}

void broker_dialing::connect(caf::scheduled_actor* self, const std::string& node_address,
                             const dialer& dial, const on_link& then) {
  const auto begin = [=, this, has_begun = std::make_shared<bool>(false)] {
    if (std::exchange(*has_begun, true)) return;
    const auto known = mapped_.find(node_address);
    if (known == mapped_.end()) return dial(node_address, then);
    dial_in_turn(
      self, std::make_shared<dial_race>(dial_race{node_address, known->second, dial, then}), 0);
  };
  if (mapped_.contains(node_address))
    call_after(self, address_lookup_patience, begin);
  else
    begin(); // if it has got a client address since, the next attempt knows that
  for (const auto& [address, name_server] : name_servers_)
    refresh(self, name_server, begin);
}

void broker_dialing::refresh(caf::scheduled_actor* self, const caf::actor_addr& name_server,
                             const std::function<void()>& then) {
  const auto server = caf::actor_cast<name_server_handle>(name_server);
  if (!server) return;
  const auto take = [=, this](const client_addresses& now) {
    // A name server speaks only for the replicas that are registered with it.
    for (const auto& broker : now.cluster.brokers)
      for (const auto& [id, address] : broker.addresses)
        mapped_.erase(address);
    if (mapped_.size() > mapped_replicas_max) mapped_.clear();
    mapped_.insert(now.replicas.begin(), now.replicas.end());
    then();
  };
  make_request(self, server, address_lookup_limit, get_client_addresses{!mapped_.empty()})
    .then(take, [](const caf::error&) {});
}

} // namespace cafmq
