#include "actors/broker/replication/learner_actor.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/broker/replication/learner_requests_actor.hpp"
#include "messages/codec/digest.hpp"
#include "messages/copying.hpp"
#include "messages/user_exchange.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::seconds users_interval{1};
constexpr std::chrono::seconds users_limit{5};
/// Its master responds five times a second.
constexpr std::chrono::milliseconds master_patience{5'000};

replica_settings learner_settings(const broker_config& config) {
  auto own = replica_settings_of(config);
  own.ha_housekeeping_interval = std::min(own.ha_housekeeping_interval, master_patience);
  return own;
}

duty_keeper_parts in_generation(duty_keeper_parts parts, std::int64_t generation) {
  parts.generation = generation;
  return parts;
}

} // namespace

learner_role::learner_role(caf::scheduled_actor* self, const broker_config& config,
                           const site_coordinator_parts& parts, std::int64_t generation)
    : self_(self), cluster_(config.broker_cluster_name), parts_(parts),
      role_(self, learner_settings(config), in_generation(parts.duty, generation),
            {parts.master_connector, false, true}) {}

void learner_role::follow(const std::string& master) {
  auto& now = *known_;
  if (!master.empty() && master != now.master) {
    now.master = master;
    now.news.state = follow_state::lost;
    now.users_source = nullptr;
    now.next_users = {};
    role_.follow({master});
  }
  if (now.master.empty()) return;
  role_.query_follower(
    [to = known_](follow_news news) {
      news.complete_at = std::max(news.complete_at, to->news.complete_at);
      to->has_followed |= news.state == follow_state::following;
      to->news = std::move(news);
    },
    [](const caf::error&) {});
  if (follows(now.master) && self_->clock().now() >= now.next_users) fetch_users([](bool) {});
}

void learner_role::fetch_users(const std::function<void(bool)>& then) {
  if (!parts_.access) return then(true);
  if (std::exchange(known_->is_fetching_users, true)) return then(false);
  const auto finish = [self = self_, to = known_, then](const caf::error& why) {
    to->is_fetching_users = false;
    to->next_users = self->clock().now() + users_interval;
    to->users_problem = why ? "the users are not copied: " + sentence(why) : "";
    if (why) to->users_source = nullptr;
    then(!why);
  };
  const auto merge = [=, self = self_, to = known_, access = parts_.access,
                      cluster = cluster_](const users_exchanged& theirs) {
    if (theirs.table.empty()) return finish({});
    make_request(self, access, caf::infinite, exchange_users{cluster, {}, theirs.table})
      .then(
        [=, digest = sha256_hex(theirs.table)](const users_exchanged& own) {
          to->users_digest = digest;
          to->has_unmerged_users = sha256_hex(own.table) != digest;
          finish({});
        },
        finish);
  };
  const auto ask = [=, self = self_, to = known_,
                    address = parts_.duty.address](const broker_link& link) {
    ask_as_learner<users_exchanged>(self, link.handle, address,
                                    exchange_users{{}, to->users_digest}, merge, finish,
                                    caf::duration{users_limit});
  };
  if (known_->users_source) return ask({known_->users_source});
  make_request(self_, parts_.master_connector, caf::infinite, connect_broker{known_->master})
    .then(
      [=, to = known_, master = known_->master](const broker_link& link) {
        if (to->master == master) to->users_source = link.handle;
        ask(link);
      },
      finish);
}

void learner_role::stop(const std::function<void()>& then) {
  role_.stop_following();
  role_.query_follower([=](const follow_news&) { then(); }, [=](const caf::error&) { then(); });
}

bool learner_role::follows(const std::string& master) const {
  return known_->news.state == follow_state::following && known_->news.address == master;
}

void learner_role::describe(site_replica& to) const {
  const auto& news = known_->news;
  if (const auto newest = parts_.view->newest_time(); newest > 0)
    to.lag_ms = std::max<std::int64_t>(0, parts_.clock() - newest);
  if (news.complete_at != caf::actor_clock::time_point{}) {
    const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(self_->clock().now()
                                                                             - news.complete_at);
    to.lag_ms = to.lag_ms < 0 ? since.count() : std::min(to.lag_ms, since.count());
  }
  to.lag_bytes = news.behind_bytes;
  to.problem = !news.problem.empty() ? news.problem
               : news.is_overtaken   ? "retention has overtaken it, and it copies the log afresh"
                                     : known_->users_problem;
}

} // namespace cafmq
