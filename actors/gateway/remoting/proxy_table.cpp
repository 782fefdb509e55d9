#include "actors/gateway/remoting/proxy_table.hpp"

#include <algorithm>
#include <utility>

#include "actors/gateway/proxy_routing.hpp"
#include "actors/support/expensive_checks.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/digest.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/client_bodies.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/signature.hpp"

namespace cafmq::gateway {

namespace {

/// After this many, only a request makes it try again.
constexpr int tunnel_failures_max = 20;
constexpr std::chrono::seconds overdue_time{5};
/// Changes are pushed, so this poll is a fallback. A client that uses a small part of a large
/// cluster polls less often, so that its cost does not grow with the cluster.
constexpr std::chrono::seconds directory_period{30};
constexpr std::size_t polled_per_used_broker = 4;
constexpr std::chrono::milliseconds directory_period_while_holding{100};

/// Clients try another broker after this code, and CafMQ's read the exact error from it.
remoting::answer unavailable(const caf::error& why) {
  auto result = remoting::native_failure(why);
  if (result.code != remoting::response_code::no_permission)
    result.code = remoting::response_code::service_not_available;
  return result;
}

std::vector<char> refusal_frame(const remoting::answer_slip& to, const caf::error& why) {
  std::vector<char> result;
  remoting::append_answer(result, to, unavailable(why));
  return result;
}

bool is_refusal(std::string_view frame) {
  thread_local remoting::command_reader reader;
  if (frame.empty()) return true;
  const auto response = reader.read(frame);
  return !response || response->code != 0;
}

/// A session names the exact error in each refusal that it sends through a tunnel.
errc exact_error_in(const remoting::command& response) {
  if (response.code == 0 || response.find("errc") == nullptr) return errc::none;
  return code_of(remoting::error_in_native(response));
}

} // namespace

// -- the client -----------------------------------------------------------------------------------

void proxy_table::take_request(const remoting::command& request, request_route route,
                               const remoting::answer_slip& to, time_point now) {
  CAFMQ_EXPENSIVE_ASSERT(route.target != request_target::name_server);
  const auto repeats = route.repeats;
  const auto target = route.target;
  const bool may_be_stored = to.is_repeated && repeats == repetition::deduplicated;
  const time_point limit = may_be_stored ? now + doubt_limit : now + hold_limit;
  const auto id = requests_.add(
    {to, std::move(route), {request.frame.begin(), request.frame.end()}, limit}, limit, repeats);
  if (to.is_repeated) requests_.note_unknown_outcome(id);
  if (target == request_target::heartbeat && repeats_heartbeat(request, now))
    return respond(id, remoting::answer{});
  if (target == request_target::farewell) heartbeat_accepted_.reset();
  memberships_.note(request);
  if (can_dispatch(target)) return dispatch(id);
  has_unrouted_ = true;
  if (listed_ == 0) directory_due_ = now;
}

/// A request for all brokers waits until it is known which they are, and none overtakes it.
bool proxy_table::can_dispatch(request_target target) const {
  if (target != request_target::one_broker) return listed_ > 0 && scope_.is_settled();
  return !first_broker_.empty() && (!has_unrouted_ || scope_.is_settled());
}

void proxy_table::dispatch_unrouted() {
  if (!std::exchange(has_unrouted_, false)) return;
  for (const auto id : requests_.ids()) {
    const auto& one = requests_.at(id);
    if (one.parts > 0) continue;
    if (can_dispatch(one.route.target))
      dispatch(id);
    else
      has_unrouted_ = true;
  }
}

/// A client sends each heartbeat once per broker, and here all brokers have one address.
bool proxy_table::repeats_heartbeat(const remoting::command& request, time_point now) {
  constexpr std::chrono::seconds one_round{1};
  auto digest = sha256_hex(request.body);
  if (const auto* signature = request.find(remoting::signature_field))
    digest += sha256_hex(*signature);
  if (heartbeat_accepted_ && now - *heartbeat_accepted_ < one_round && digest == heartbeat_)
    return true;
  heartbeat_ = std::move(digest);
  heartbeat_accepted_.reset();
  return false;
}

void proxy_table::dispatch(request_id id) {
  auto& one = requests_.at(id);
  if (!one.is_for_one()) {
    const auto has_address = [](const auto& known) {
      return known.second.is_listed && !known.second.address.empty();
    };
    const bool any_has_address = std::ranges::any_of(links_, has_address);
    for (auto& known : links_) {
      if (!known.second.is_listed || (any_has_address && !has_address(known))) continue;
      requests_.hold(id, known.first);
      ++one.parts;
    }
    return;
  }
  if (one.route.broker.empty()) {
    if (has_several_brokers_)
      return respond(id, remoting::native_failure(make_error(
                           errc::invalid_parameter,
                           "the request names no broker, and this proxy serves several; use a "
                           "Java client of version 5, or the name server's own port")));
    one.route.broker = first_broker_;
  }
  auto& link = link_to(one.route.broker);
  if (!std::exchange(link.is_named, true) && !link.is_listed) effects_.wants_directory = true;
  requests_.hold(id, link.broker);
  one.parts = 1;
}

void proxy_table::take_reply(const remoting::command& reply, const remoting::answer_slip& to) {
  effects_.output.settled_bytes += to.request_bytes;
  const auto relayed = relayed_requests_.take_reply(reply);
  if (!relayed || link_of(relayed->tunnel) == nullptr) return;
  auto& frames = frames_for(relayed->tunnel, false);
  append_bytes(frames, relayed->frame);
}

/// A request that names no broker must not go to the only known one when there are two.
void proxy_table::expect_brokers() {
  if (!first_broker_.empty() && !has_several_brokers_) effects_.wants_directory = true;
}

void proxy_table::respond(request_id id, std::string_view frame) {
  const auto ended = requests_.take(id);
  auto& output = effects_.output;
  if (!ended.to.is_oneway && !(ended.to.hides_refusal && is_refusal(frame)))
    append_bytes(output.frames, frame);
  output.settled_bytes += ended.to.request_bytes;
}

void proxy_table::respond(request_id id, const remoting::answer& what, std::string_view body) {
  std::vector<char> frame;
  remoting::append_answer(frame, requests_.at(id).to, what, body);
  respond(id, std::string_view{frame.data(), frame.size()});
}

/// No more responses will come.
void proxy_table::give_up(request_id id) {
  const auto& one = requests_.at(id);
  if (one.members)
    return respond(id, remoting::answer{},
                   remoting::members_body({one.members->begin(), one.members->end()}));
  const auto who = one.route.broker.empty() ? "the cluster" : "broker " + one.route.broker;
  if (requests_.is_in_doubt(id))
    return respond(
      id, unavailable(make_error(errc::outcome_unknown,
                                 who + " did not respond; the request may have been carried out")));
  if (!one.refusal.empty())
    return respond(id, std::string_view{one.refusal.data(), one.refusal.size()});
  respond(id, unavailable(make_error(errc::service_not_available,
                                     who + " has no reachable master; try again")));
}

void proxy_table::fail_part(request_id id) {
  if (--requests_.at(id).parts == 0) give_up(id);
}

// -- brokers --------------------------------------------------------------------------------------

std::vector<std::string> proxy_table::brokers() const {
  std::vector<std::string> result;
  for (const auto& [name, link] : links_)
    if (link.is_listed) result.push_back(name);
  return result;
}

void proxy_table::list_brokers(const cluster_info& cluster) {
  scope_.take_directory(cluster);
  const auto is_used = [this](const std::string& name) {
    const auto link = links_.find(name);
    return scope_.contains(name) || (link != links_.end() && link->second.is_named);
  };
  const auto list = [&](const std::string& name) {
    if (first_broker_.empty()) first_broker_ = name;
    has_several_brokers_ |= name != first_broker_;
    if (is_used(name) && !std::exchange(link_to(name).is_listed, true)) ++listed_;
  };
  for (const auto& one : cluster.brokers)
    list(one.broker.value);
  for (const auto& one : cluster.missing)
    list(one.broker.value);
  for (auto& [name, link] : links_)
    if (!is_used(name) && std::exchange(link.is_listed, false)) --listed_;
}

void proxy_table::take_directory(const cluster_info& cluster, time_point now) {
  list_brokers(cluster);
  std::map<std::string_view, std::string_view> addresses;
  bool any_has_address = false;
  for (const auto& broker : cluster.brokers) {
    const auto use = broker.acting == 0 ? replica_use::master : replica_use::reader;
    any_has_address |= !(addresses[broker.broker.value] = address_of(broker, use)).empty();
  }
  for (auto& [name, link] : links_) {
    const auto found = addresses.find(name);
    const auto address = found == addresses.end() ? std::string_view{} : found->second;
    if (address != link.address) {
      if (link.tunnel != 0) effects_.closes.push_back(link.tunnel);
      lose_tunnel(link, now);
      link.address = address;
      link.failures = 0;
      link.retry_at = link.overdue_until = {};
    }
    if (found != addresses.end() || !any_has_address) continue;
    if (has_registrations_) {
      // No replica is left that could take over, and the client has other brokers to turn to.
      link.overdue_until = now + overdue_time;
      fail_held(link, {}, false);
    } else if (!std::exchange(has_asked_registrations_, true)) {
      effects_.wants_registrations = true;
    }
  }
  dispatch_unrouted();
  const auto periods =
    listed_ == 0 ? 0 : cluster.brokers.size() / (polled_per_used_broker * listed_);
  directory_due_ = now + directory_period * std::max(1, static_cast<int>(periods));
}

void proxy_table::note_registrations() {
  has_registrations_ = true;
  effects_.wants_directory = true;
}

proxy_table::broker_tunnel& proxy_table::link_to(const std::string& broker) {
  const auto [link, is_new] = links_.try_emplace(broker);
  if (is_new) link->second.broker = broker;
  return link->second;
}

proxy_table::broker_tunnel* proxy_table::link_of(tunnel_id tunnel) {
  for (auto& [name, link] : links_)
    if (link.tunnel == tunnel) return &link;
  return nullptr;
}

bool proxy_table::opened(tunnel_id tunnel, time_point now) {
  auto* link = link_of(tunnel);
  if (link == nullptr) return false;
  link->is_open = true;
  link->failures = 0;
  if (std::exchange(link->is_replacement, true) || follows_failover_)
    link->rejoined_at = now + rejoin_time;
  if (const auto& frames = memberships_.frames(); !frames.empty())
    effects_.batches.push_back({tunnel, true, frames});
  return true;
}

void proxy_table::open_failed(tunnel_id tunnel, const caf::error& why, bool is_final,
                              time_point now) {
  auto* link = link_of(tunnel);
  if (link == nullptr) return;
  link->tunnel = 0;
  link->failures =
    is_final ? tunnel_failures_max : std::min(link->failures + 1, tunnel_failures_max);
  link->retry_at = now + retry_pause(link->failures);
  if (is_final || now < link->overdue_until) fail_held(*link, why, !is_final);
}

void proxy_table::closed(tunnel_id tunnel, time_point now) {
  auto* link = link_of(tunnel);
  if (link == nullptr) return;
  lose_tunnel(*link, now);
  link->retry_at = now + retry_pause(1);
}

void proxy_table::lose_tunnel(broker_tunnel& link, time_point now) {
  link.tunnel = 0;
  link.is_open = false;
  for (const auto& [opaque, id] : std::exchange(link.sent, {}))
    if (requests_.find(id) != nullptr) repeat(link, id, attempt_end::unknown, now);
}

void proxy_table::repeat(broker_tunnel& link, request_id id, attempt_end how, time_point now) {
  auto& one = requests_.at(id);
  const bool is_first_doubt = how == attempt_end::unknown && !requests_.may_be_done(id);
  if (!requests_.repeat(id, link.broker, how)) return fail_part(id);
  if (is_first_doubt)
    one.held_until = requests_.is_in_doubt(id) ? now + doubt_limit : now + hold_limit;
  link.retry_at = now + retry_pause(1); // later requests wait too, and so stay in order
  if (one.is_for_one()) requests_.set_deadline(id, one.held_until);
}

/// `why` may be empty.
void proxy_table::fail_held(broker_tunnel& link, const caf::error& why, bool spares_doubted) {
  for (const auto id : requests_.release_all(link.broker)) {
    if (spares_doubted && requests_.is_in_doubt(id)) {
      requests_.hold(id, link.broker);
      continue;
    }
    if (auto& one = requests_.at(id); why) one.refusal = refusal_frame(one.to, why);
    fail_part(id);
  }
}

// -- what brokers send ----------------------------------------------------------------------------

void proxy_table::take_output(tunnel_id tunnel, std::span<const char> frames, time_point now) {
  thread_local remoting::command_reader reader;
  auto* link = link_of(tunnel);
  while (link != nullptr && !frames.empty()) {
    const auto frame = reader.read(frames);
    const auto bytes = frames.first(
      std::size_t{4}
      + load_big_endian<std::uint32_t>(reinterpret_cast<const std::uint8_t*>(frames.data())));
    if (!frame) // the properties of a reply need not be UTF-8
      append_bytes(effects_.output.frames, bytes);
    else if (frame->is_answer())
      take_response(*link, *frame, now);
    else
      relayed_requests_.append_for_client(effects_.output.frames, tunnel, *frame);
    frames = frames.subspan(bytes.size());
  }
}

void proxy_table::take_response(broker_tunnel& link, const remoting::command& response,
                                time_point now) {
  const auto sent = link.sent.lower_bound(response.opaque);
  if (sent == link.sent.end() || sent->first != response.opaque) return; // to a replayed heartbeat
  const auto id = sent->second;
  link.sent.erase(sent);
  auto* found = requests_.find(id);
  if (found == nullptr) return;
  auto& one = *found;
  const auto error = exact_error_in(response);
  if (error == errc::none && one.is_for_one()) return respond(id, response.frame);
  if (response.code == 0) {
    if (one.route.target == request_target::member_list) return take_members(id, response, now);
    if (one.route.target == request_target::heartbeat) {
      heartbeat_accepted_ = now;
      accepted_memberships_.note_heartbeat(one.frame);
      if (memberships_.frames().empty())
        memberships_ = accepted_memberships_; // a refusal came between
    }
    if (one.route.target == request_target::farewell)
      accepted_memberships_.note_farewell(one.frame);
    return respond(id, response.frame);
  }
  one.refusal.assign(response.frame.begin(), response.frame.end());
  if (error != errc::is_slave && error != errc::outcome_unknown) {
    if (one.parts == 1
        && (one.route.target == request_target::heartbeat
            || one.route.target == request_target::farewell))
      memberships_ = client_memberships{accepted_memberships_};
    return fail_part(id);
  }
  const auto how = error == errc::is_slave ? attempt_end::not_served : attempt_end::unknown;
  if (now >= link.overdue_until) return repeat(link, id, how, now);
  link.overdue_until = now + overdue_time;
  if (how == attempt_end::unknown) requests_.note_unknown_outcome(id);
  fail_part(id);
}

void proxy_table::take_members(request_id id, const remoting::command& response, time_point now) {
  auto& one = requests_.at(id);
  if (!one.members) one.members.emplace();
  for (auto& member : remoting::read_members(response.body))
    one.members->insert(std::move(member));
  // A broker may be frozen.
  requests_.set_deadline(id, std::min<time_point>(requests_.deadline(id), now + rejoin_time));
  fail_part(id);
}

// -- time -----------------------------------------------------------------------------------------

proxy_table::effects proxy_table::advance(time_point now) {
  if (now >= requests_.due()) expire(now);
  dispatch_unrouted();
  if (now >= directory_due_ || (!first_broker_.empty() && scope_.needs_directory())) {
    effects_.wants_directory = true;
    directory_due_ = now + directory_period;
  }
  if (listed_ == 0 && !requests_.empty())
    directory_due_ = std::min<time_point>(directory_due_, now + directory_period_while_holding);
  links_due_ = time_point::max();
  for (auto& [name, link] : links_)
    serve(link, now);
  std::erase_if(links_, [this](const auto& known) {
    const auto& link = known.second;
    if (link.is_listed || !link.sent.empty() || requests_.holds_any(known.first)) return false;
    if (link.tunnel != 0) effects_.closes.push_back(link.tunnel);
    return true;
  });
  return std::exchange(effects_, {});
}

proxy_table::time_point proxy_table::due() const {
  return std::min({requests_.due(), links_due_, directory_due_});
}

bool proxy_table::has_open_polls() {
  return std::ranges::any_of(requests_.ids(),
                             [this](request_id id) { return requests_.at(id).route.is_poll; });
}

void proxy_table::give_up_open(bool only_polls) {
  for (const auto id : requests_.ids()) {
    const auto& one = requests_.at(id);
    if (only_polls && !one.route.is_poll) continue;
    if (one.parts > 0 && !requests_.holds(id, one.route.broker))
      requests_.note_unknown_outcome(id); // it is in flight
    give_up(id);
  }
}

void proxy_table::wake_by(time_point when) { links_due_ = std::min(links_due_, when); }

void proxy_table::expire(time_point now) {
  for (const auto id : requests_.overdue(now)) {
    const auto& one = requests_.at(id);
    if (const auto link = links_.find(one.route.broker); link != links_.end()) {
      if (requests_.holds(id, link->first))
        link->second.overdue_until = now + overdue_time;
      else if (one.parts > 0)
        requests_.note_unknown_outcome(id); // it is in flight
    }
    give_up(id);
  }
  for (auto& [name, link] : links_)
    std::erase_if(link.sent,
                  [this](const auto& sent) { return requests_.find(sent.second) == nullptr; });
}

void proxy_table::serve(broker_tunnel& link, time_point now) {
  const bool is_member = link.is_listed && scope_.is_settled() && !memberships_.frames().empty()
                         && link.failures < tunnel_failures_max;
  const bool is_idle = !requests_.holds_any(link.broker);
  if (is_idle && (link.tunnel != 0 || !is_member)) return;
  if (link.address.empty()) {
    if (is_idle) return;
    link.is_replacement = true;
    // Route changes are pushed, unless the name server is at its limit.
    directory_due_ = std::min<time_point>(directory_due_, now + directory_period_while_holding);
    if (now >= link.overdue_until) return;
    link.overdue_until = now + overdue_time;
    return fail_held(link, {}, true);
  }
  if (now < link.retry_at) return wake_by(link.retry_at);
  if (link.is_open) return send_held(link, now);
  if (link.tunnel != 0) return;
  link.tunnel = ++last_tunnel_;
  effects_.opens.push_back({link.tunnel, link.address});
}

void proxy_table::send_held(broker_tunnel& link, time_point now) {
  for (const auto id : requests_.release_all(link.broker)) {
    const auto& one = requests_.at(id);
    if (one.route.target == request_target::member_list && now < link.rejoined_at) {
      requests_.hold(id, link.broker);
      wake_by(link.rejoined_at);
      continue;
    }
    const bool may_be_resent =
      one.route.repeats == repetition::deduplicated && now < link.rejoined_at;
    auto& frames = frames_for(link.tunnel, requests_.may_be_done(id) || may_be_resent);
    append_bytes(frames, one.frame);
    link.sent.emplace(one.to.opaque, id);
    if (one.is_for_one()) requests_.set_deadline(id, now + response_limit);
  }
}

std::vector<char>& proxy_table::frames_for(tunnel_id tunnel, bool is_repeated) {
  auto& all = effects_.batches;
  if (all.empty() || all.back().tunnel != tunnel || all.back().is_repeated != is_repeated)
    all.push_back({tunnel, is_repeated});
  return all.back().frames;
}

} // namespace cafmq::gateway
