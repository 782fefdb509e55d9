#include "runtime/testing/scenario/virtual/site_operator.hpp"

#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/rules/site_move.hpp"

namespace cafmq::scenario {

std::vector<std::string> site_operator::name_servers() const {
  return is_standby_site_ ? story_.standby_name_servers : story_.name_servers;
}

void site_operator::promote(bool is_standby_site, bool is_forced, std::function<void()> ended) {
  if (!awaited_.empty()) {
    next_.emplace_back([=, this] { promote(is_standby_site, is_forced, ended); });
    return;
  }
  ended_ = std::move(ended);
  is_standby_site_ = is_standby_site;
  is_forced_ = renews_choice_ = is_forced;
  quiet_looks_ = 0;
  awaited_ = "no name server of the promoted site lists all broker names";
  look(++moves_);
}

void site_operator::look(std::uint64_t move) {
  if (move != moves_ || awaited_.empty()) return;
  cluster_.system.later(std::chrono::milliseconds{100}, [=, this] { look(move); });
  ++looks_;
  other_ = {};
  ask(!is_standby_site_, [this](const site_listing& listing) { other_ = listing; });
  cluster_.system.later(std::chrono::milliseconds{10}, [=, this] {
    ask(is_standby_site_, [=, this](const site_listing& listing) {
      if (move == moves_ && !awaited_.empty()) give_orders({listing, other_});
    });
  });
}

void site_operator::ask(bool is_standby_site,
                        const std::function<void(const site_listing&)>& then) {
  const auto& servers = is_standby_site ? story_.standby_name_servers : story_.name_servers;
  const auto& server = servers[looks_ % servers.size()];
  if (!cluster_.runs(server) || cluster_.is_frozen(server)) return;
  cluster_.system.request_then<site_listing>(cluster_.name_server(server), get_site{},
                                             [=](const caf::expected<site_listing>& listing) {
                                               if (listing) then(*listing);
                                             });
}

void site_operator::give_orders(const std::vector<site_listing>& listings) {
  const auto sites = seen_from(is_standby_site_ ? "standby" : "first", merged(listings));
  const auto plan = plan_move(sites, is_forced_);
  if (plan.size() < broker_names(story_).size()) return;
  const auto send = [this](const std::vector<broker_move::order>& orders) {
    for (const auto& [address, order] : orders)
      if (const auto process = address.substr(0, address.find(':'));
          cluster_.runs(process) && !cluster_.is_frozen(process))
        cluster_.system.request_then(cluster_.broker(process), order, [] {});
  };
  if (std::exchange(renews_choice_, false)) send(renewing_orders(sites));
  awaited_.clear();
  for (const auto& one : plan) {
    if (one.is != broker_move::state::done)
      awaited_ = one.broker.value + " has not moved: " + one.awaited;
    send(one.orders);
  }
  // Name servers forget all reports when time is skipped.
  quiet_looks_ = awaited_.empty() ? quiet_looks_ + 1 : 0;
  if (awaited_.empty() && quiet_looks_ < 5) awaited_ = "the operator checks the move again";
  if (!awaited_.empty()) return;
  ended_();
  if (next_.empty()) return;
  next_.front()();
  next_.pop_front();
}

} // namespace cafmq::scenario
