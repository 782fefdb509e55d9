#include "actors/security/user_exchange_actor.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "actors/security/internal_requests.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/controller_status.hpp"
#include "messages/remoting/codes.hpp"

namespace cafmq::gateway {

namespace {

/// For each connect and request. One silent node must not use up the 5 s that mqadmin waits.
constexpr std::chrono::seconds exchange_step_limit{2};

} // namespace

user_exchange::user_exchange(caf::scheduled_actor* self, cluster_position position, on_table merge)
    : self_(self), position_(std::move(position)), merge_(std::move(merge)) {}

/// A failed connect is reported as broker_not_exist, so that no_permission is the peer's response.
template <class Connect, class Reply, class Request>
void user_exchange::ask(const std::string& address, const Request& request,
                        const std::function<void(const caf::expected<Reply>&)>& done) {
  using link = reply_to<connector_handle, Connect>;
  const auto send = [=, this](const caf::actor& to, bool is_fresh) {
    make_request(self_, caf::actor_cast<decltype(link::handle)>(to), exchange_step_limit, request)
      .then([=](const Reply& reply) { done(reply); },
            [=, this](const caf::error& why) {
              if (why.category() == error_category) return done(why);
              links_.erase(address);
              if (is_fresh || code_of(why) == errc::request_timeout) return done(why);
              ask<Connect, Reply>(address, request, done); // the peer may have restarted
            });
  };
  if (const auto known = links_.find(address); known != links_.end())
    return send(known->second, false);
  make_request(self_, position_.connector, exchange_step_limit, Connect{address})
    .then(
      [=, this](const link& made) {
        send(links_[address] = caf::actor_cast<caf::actor>(made.handle), true);
      },
      [=](const caf::error& why) { done(make_error(errc::broker_not_exist, sentence(why))); });
}

/// Known peers are forgotten only on the word of a name server that lists this broker: one that
/// has just restarted knows nobody.
void user_exchange::find_peers(const shared_result& result, const std::function<void()>& done) {
  const auto found = std::make_shared<std::map<std::string, std::string>>();
  const auto finish = [=, this](const caf::error&) {
    result->is_registered = found->erase(position_.address) > 0;
    if (!result->is_registered) found->merge(peers_);
    for (const auto& peer : peers_)
      if (result->is_registered && !found->contains(peer.first)) links_.erase(peer.first);
    peers_ = std::move(*found);
    done();
  };
  const countdown open{position_.name_servers.size(), finish};
  const auto take = [=, this](const caf::expected<cluster_info>& info) {
    if (!info) return open.finish();
    result->has_name_server = true;
    for (const auto& route : info->brokers)
      for (const auto& member : route.addresses)
        if (route.cluster.value == position_.cluster) (*found)[member.second] = route.broker.value;
    open.finish();
  };
  for (const auto& address : position_.name_servers)
    ask<connect_name_server, cluster_info>(address, get_cluster_info{}, take);
}

void user_exchange::take_answer(const std::string& address, const std::string& broker,
                                const caf::expected<users_exchanged>& answer,
                                exchange_result& result) const {
  const auto peer = "broker " + broker + " at " + address;
  const bool has_no_users = !answer && code_of(answer.error()) == errc::no_permission;
  const bool is_apache = !answer && code_of(answer.error()) == errc::not_supported;
  if (is_apache) result.apache.push_back(peer);
  if (is_apache || has_no_users) {
    if (broker == position_.broker) ++result.exempt_replicas;
    return;
  }
  if (!answer) return result.failures.push_back(peer + ": " + sentence(answer.error()));
  if (!answer->table.empty())
    if (const auto problem = merge_(answer->table))
      return result.failures.push_back(peer + ": " + sentence(problem));
  result.confirmed.insert(answer->replica);
}

void user_exchange::check_in_sync(const shared_result& result, const on_result& done) {
  const auto is_decided = std::make_shared<bool>(false);
  const auto finish = [=](const caf::error&) {
    if (*is_decided) return;
    result->failures.emplace_back(
      "no controller leader has responded, so the in-sync replicas are unknown");
    done(*result);
  };
  const countdown open{position_.controllers.size(), finish};
  const auto take = [=, this](const caf::expected<controller_status>& status) {
    if (!status || status->leader != status->id || std::exchange(*is_decided, true))
      return open.finish();
    std::vector<std::string> lacking;
    const auto own =
      std::ranges::find(status->reigns, broker_name{position_.broker}, &reign::broker);
    for (const auto member : own == status->reigns.end() ? reign{}.in_sync : own->in_sync)
      if (member != position_.member
          && !result->confirmed.contains(replica_name(position_.broker, member)))
        lacking.push_back("replica " + std::to_string(member) + " of broker " + position_.broker
                          + " could become the master, but is not registered");
    if (lacking.size() > result->exempt_replicas) result->failures = std::move(lacking);
    done(*result);
  };
  for (const auto& address : position_.controllers)
    ask<connect_controller, controller_status>(address, get_controller_status{}, take);
}

void user_exchange::run(exchange_users request, const on_result& done) {
  const auto result = std::make_shared<exchange_result>();
  const bool needs_in_sync = !request.table.empty() && !position_.controllers.empty();
  const auto finish = [=, this](const caf::error&) {
    needs_in_sync && result->failures.empty() ? check_in_sync(result, done) : done(*result);
  };
  find_peers(result, [=, this, message = std::move(request)] {
    const countdown open{peers_.size(), finish};
    for (const auto& peer : peers_)
      ask<connect_broker, users_exchanged>(peer.first, message,
                                           [=, this](const caf::expected<users_exchanged>& answer) {
                                             take_answer(peer.first, peer.second, answer, *result);
                                             open.finish();
                                           });
  });
}

} // namespace cafmq::gateway
