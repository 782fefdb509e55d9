#include "actors/broker/replication/site_directory_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <tuple>
#include <utility>

#include "actors/support/request_actor.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::seconds listing_limit{2};
constexpr std::chrono::seconds redial_pause{1};

} // namespace

site_directory::site_directory(caf::scheduled_actor* self, const site& own, const site& other,
                               std::function<void()> on_site_response)
    : self_(self), on_site_response_(std::move(on_site_response)) {
  for (const auto* one : {&own, &other})
    for (const auto& address : one->name_servers)
      servers_.push_back({address, one == &own, one->connector});
}

void site_directory::fail(std::size_t index, const caf::error& why) {
  auto& one = servers_[index];
  if (one.handle)
    self_->demonitor(std::exchange(one.handle, nullptr).address());
  else
    one.next_dial = self_->clock().now() + redial_pause;
  one.is_asked = false;
  one.failure = sentence(why);
  on_site_response_();
}

void site_directory::ask(std::size_t index, const report_site& report) {
  const auto requested = self_->clock().now();
  const auto take = [=, this](site_listing& listing) {
    auto& one = servers_[index];
    one.is_asked = false;
    one.listing = std::move(listing);
    one.requested = requested;
    one.heard = self_->clock().now();
    one.failure.clear();
    on_site_response_();
  };
  const auto failed = [=, this](const caf::error& why) { fail(index, why); };
  if (const auto& to = servers_[index]; to.is_own)
    make_request(self_, to.handle, listing_limit, report).then(take, failed);
  else
    make_request(self_, to.handle, listing_limit, get_site{report.own.broker}).then(take, failed);
}

void site_directory::poll(const report_site& report) {
  for (std::size_t index = 0; index < servers_.size(); ++index) {
    auto& one = servers_[index];
    if (self_->clock().now() < one.next_dial || std::exchange(one.is_asked, true)) continue;
    if (one.handle) {
      ask(index, report);
      continue;
    }
    make_request(self_, one.connector, caf::infinite, connect_name_server{one.address})
      .then(
        [=, this](const name_server_link& link) {
          if (!link.is_native)
            return fail(index, make_error(errc::not_supported,
                                          "Apache's name server does not support learners"));
          auto& linked = servers_[index];
          linked.handle = link.handle;
          self_->monitor(linked.handle);
          // A report may be outdated by now.
          if (linked.is_own)
            linked.is_asked = false;
          else
            ask(index, report);
        },
        [=, this](const caf::error& why) { fail(index, why); });
  }
}

void site_directory::take_down(const caf::actor_addr& who) {
  for (auto& one : servers_)
    if (one.handle && one.handle.address() == who) one.handle = nullptr;
}

bool site_directory::responds(const server& one) const {
  return one.listing
         && self_->clock().now() - one.heard < std::chrono::milliseconds{site_silence_ms};
}

site_view site_directory::view() const {
  site_view result;
  for (const bool is_own : {true, false}) {
    const bool any_responds = std::ranges::any_of(
      servers_, [&](const server& one) { return one.is_own == is_own && responds(one); });
    std::map<std::tuple<broker_name, std::int64_t>, site_replica> freshest;
    for (const auto& one : servers_) {
      if (one.is_own != is_own || !one.listing || (any_responds && !responds(one))) continue;
      for (const auto& told : one.listing->replicas) {
        const auto replica = aged(told, self_->clock().now() - one.heard);
        auto& known = freshest.try_emplace({replica.broker, replica.member}, replica).first->second;
        if (replica.silent_ms < known.silent_ms) known = replica;
      }
    }
    for (auto& [key, one] : freshest)
      (is_own ? result.own : result.other).push_back(std::move(one));
  }
  return result;
}

std::set<broker_name> site_directory::uncopied_names() const {
  std::set<broker_name> result;
  for (const auto& one : servers_)
    if (!one.is_own && responds(one))
      result.insert(one.listing->uncopied.begin(), one.listing->uncopied.end());
  return result;
}

std::string site_directory::registered_master() const {
  for (const auto& one : servers_)
    if (one.is_own == servers_.back().is_own && responds(one) && !one.listing->master.empty()
        && one.listing->is_ready)
      return one.listing->master;
  return {};
}

std::string site_directory::ready_name_server() const {
  std::vector<const server*> ready;
  for (const auto& one : servers_)
    if (!one.is_own && responds(one) && one.listing->is_ready && !one.listing->master.empty())
      ready.push_back(&one);
  const auto turn = self_->clock().now().time_since_epoch() / std::chrono::seconds{1};
  return ready.empty() ? "" : ready[static_cast<std::size_t>(turn) % ready.size()]->address;
}

bool site_directory::has_asked_all() const {
  return std::ranges::all_of(servers_, [&](const server& one) {
    return !one.failure.empty() || std::ranges::any_of(servers_, [&](const server& peer) {
      return peer.is_own == one.is_own && peer.listing;
    });
  });
}

bool site_directory::awaits_own_listing(const site_role& role, const site_step& step) {
  auto& since = seems_outdated_since_;
  if (!role.is_active || step.what != site_step::kind::adopt || step.role.is_active
      || step.role.generation != role.generation) {
    since.reset();
    return false;
  }
  if (!since) since = self_->clock().now();
  const auto is_newer = [&](const server& one) { return one.is_own && one.requested > *since; };
  const auto may_respond = [](const server& one) { return one.is_own && one.failure.empty(); };
  return std::ranges::none_of(servers_, is_newer) && std::ranges::any_of(servers_, may_respond);
}

std::string site_directory::failure() const {
  std::string result;
  for (const auto& one : servers_) {
    if (one.is_own != servers_.back().is_own) continue;
    if (responds(one)) return {};
    if (result.empty() && !one.failure.empty())
      result = "name server " + one.address + ": " + one.failure;
  }
  return result;
}

} // namespace cafmq
