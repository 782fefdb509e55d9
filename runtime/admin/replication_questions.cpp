#include "runtime/admin/replication_questions.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "messages/admin/promotion.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/admin/controller_leader.hpp"
#include "runtime/admin/node_endpoint.hpp"
#include "runtime/admin/operation_requests.hpp"

namespace cafmq::administration {

namespace {

/// The old master finishes what it has begun, the new one takes what it lacks, and the controllers
/// agree.
constexpr std::chrono::seconds promotion_limit{20};
constexpr std::chrono::milliseconds look_interval{1};

struct member_report {
  broker_info broker;
  broker_status status;
};

/// The members of a broker name that answer; at least one.
std::vector<member_report> members_of(const cluster_questions& cluster, const broker_name& name) {
  auto known = cluster.brokers();
  std::erase_if(known, [&](const broker_info& broker) { return broker.name != name; });
  if (known.empty())
    refuse(errc::broker_not_exist,
           "no broker is named " + name.value
             + " or all its replicas are missing; cafmq cluster show lists the brokers");
  auto answers = cluster.ask_all<broker_status>(known, get_broker_status{});
  std::vector<member_report> found;
  for (std::size_t i = 0; i < known.size(); ++i)
    if (answers[i]) found.push_back({known[i], std::move(*answers[i])});
  if (found.empty()) refuse(known.front(), answers.front().error());
  return found;
}

std::vector<member_report> member_at(const cluster_questions& cluster, const broker_name& name,
                                     const std::string& address) {
  broker_info broker;
  broker.name = name;
  broker.address = node_endpoint(cluster, address);
  auto status = cluster.ask_broker<broker_status>(broker, get_broker_status{});
  if (status.broker != name)
    refuse(errc::broker_not_exist,
           "the broker at " + address + " is " + status.broker.value + ", not " + name.value);
  return {{broker, std::move(status)}};
}

/// Whether a broker takes messages as the master now.
bool leads(const cluster_questions& cluster, const broker_handle& broker) {
  const auto status = cluster.ask<broker_status>(broker, get_broker_status{});
  return status && status->replication.duty == broker_duty::leading;
}

/// Follows a change of the master from outside.
class change_watch {
public:
  change_watch(const cluster_questions& cluster, broker_handle before)
      : cluster_(cluster), before_(std::move(before)) {}

  /// Looks whether the former master still takes messages.
  void look_at_former() {
    const auto asked_at = cluster_.now();
    if (before_ && leads(cluster_, before_))
      led_until_ = asked_at;
    else
      before_ = nullptr;
  }

  /// Waits until `successor` takes messages, and returns for how long nobody did.
  std::chrono::milliseconds await(const broker_handle& successor) const {
    const auto deadline = cluster_.now() + promotion_limit;
    while (!leads(cluster_, successor)) {
      if (cluster_.now() > deadline)
        refuse(errc::request_timeout, "the controllers have elected the new master, but it is not "
                                      "accepting messages yet; cafmq cluster show says why");
      cluster_.sleep_for(look_interval);
    }
    return std::chrono::ceil<std::chrono::milliseconds>(cluster_.now() - led_until_);
  }

private:
  const cluster_questions& cluster_;
  broker_handle before_;
  admin_port::time_point led_until_ = cluster_.now();
};

broker_handle link_to(const cluster_questions& cluster, const broker_info& broker) {
  auto link = cluster.ask<broker_link>(cluster.routes(), connect_broker{broker.address});
  if (!link) refuse(broker, link.error());
  return link->handle;
}

[[noreturn]] void refuse_master_change(const caf::error& why) {
  const auto code = code_of(why);
  if (!leaves_master_change_open(code)) refuse(why);
  refuse(code, sentence(why)
                 + ". The result is unknown: the change of master may still complete. "
                   "Check it with cafmq cluster show");
}

/// Asks for the change, and looks at the former master until the controllers have answered.
template <class Handle, class Request>
reign change_master(const cluster_questions& cluster, const Handle& controller,
                    const Request& wanted, change_watch& watch) {
  const auto pending = cluster.begin_request<reign>(controller, wanted, promotion_limit);
  while (!pending.is_ready()) {
    watch.look_at_former();
    cluster.sleep_for(look_interval);
  }
  auto answer = pending.get();
  if (!answer) refuse_master_change(answer.error());
  return std::move(*answer);
}

void require_controllers(const member_report& member) {
  if (member.status.controllers.empty())
    refuse(errc::invalid_parameter,
           "broker " + member.broker.name.value
             + " has no controllers, so the replica with brokerId 0 is always its master. To "
               "change masters, set broker.controllerAddr on all replicas; "
               "config/defaults/auto-failover shows how");
}

std::vector<member_report>::const_iterator find_member(const std::vector<member_report>& members,
                                                       const broker_name& name,
                                                       std::int64_t member) {
  const auto found = std::ranges::find(
    members, member, [](const auto& one) { return one.status.replication.member; });
  if (found == members.end())
    refuse(errc::broker_not_exist, "broker " + name.value + " has no replica "
                                     + std::to_string(member)
                                     + " that responds; cafmq cluster show lists the replicas");
  return found;
}

} // namespace

namespace {

using address_list = std::vector<std::string>;

/// One list for each running broker that has controllers.
std::vector<address_list> controllers_of_each(const cluster_questions& cluster) {
  std::vector<address_list> found;
  for (const auto& status :
       cluster.ask_all<broker_status>(cluster.brokers(), get_broker_status{})) {
    if (!status && code_of(status.error()) == errc::no_permission) refuse(status.error());
    if (status && !status->controllers.empty()) found.push_back(status->controllers);
  }
  return found;
}

/// As the brokers name them; empty if they differ.
address_list controllers_of_brokers(const cluster_questions& cluster) {
  const auto all = controllers_of_each(cluster);
  const auto is_same = [&](const auto& one) {
    return std::ranges::is_permutation(one, all.front());
  };
  return !all.empty() && std::ranges::all_of(all, is_same) ? all.front() : address_list{};
}

address_list after_change(address_list set, const address_list& added,
                          const address_list& removed) {
  std::erase_if(set, [&](const auto& address) { return std::ranges::count(removed, address) > 0; });
  for (const auto& address : added)
    if (std::ranges::count(set, address) == 0) set.push_back(address);
  return set;
}

/// The brokers must agree, except that some may name the new set already, as those on a machine
/// that replaces another do.
address_list controllers_before_change(const cluster_questions& cluster, const address_list& added,
                                       const address_list& removed) {
  const auto all = controllers_of_each(cluster);
  if (all.empty())
    refuse(errc::invalid_parameter, "no running broker has controllers (broker.controllerAddr)");
  const auto result = after_change(all.front(), added, removed);
  auto before = all.front();
  for (const auto& one : all) {
    if (!std::ranges::is_permutation(after_change(one, added, removed), result))
      refuse(errc::invalid_parameter,
             "the brokers name different controllers (broker.controllerAddr); "
             "make them agree with cafmq config set");
    if (!std::ranges::is_permutation(one, result)) before = one;
  }
  return before;
}

struct forgettable_replicas {
  std::vector<known_replica> replicas;
  bool is_whole_name = false;
};

/// What `forget_reign` would remove. Refuses an `address` that the controllers still need.
caf::expected<forgettable_replicas> forgettable(const cluster_questions& cluster,
                                                const leading_controller& leader,
                                                const broker_name& name, const std::string& address,
                                                bool is_registered) {
  const auto current = std::ranges::find(leader.status.reigns, name, &reign::broker);
  if (current == leader.status.reigns.end()) return forgettable_replicas{};
  const auto listing = replicas_at(cluster, leader.address);
  if (!listing) return listing.error();
  std::vector<known_replica> all;
  for (const auto& one : listing->brokers)
    if (one.reign.broker == name) all = one.replicas;
  if (all.empty()) all.push_back({current->master, current->address});
  if (!is_registered && (address.empty() || (all.size() == 1 && all.front().address == address)))
    return forgettable_replicas{std::move(all), true};
  const auto is_in_sync = [&](const known_replica& one) {
    return std::ranges::count(current->in_sync, one.id) > 0;
  };
  if (const auto named = std::ranges::find(all, address, &known_replica::address);
      !address.empty() && named != all.end() && (named->is_running || is_in_sync(*named)))
    refuse(
      errc::invalid_parameter,
      "the replica of " + name.value + " at " + address
        + (named->is_running
             ? " is running, or has stopped only seconds ago"
             : " is in the in-sync set, so it may have the only copy of some messages; start "
               "it, or let another replica become the master, or forget the whole broker name"));
  std::erase_if(all, [&](const known_replica& one) {
    return one.is_running || is_in_sync(one) || (!address.empty() && one.address != address);
  });
  return forgettable_replicas{std::move(all)};
}

/// nullopt: no controller that responds knows the broker name.
std::optional<leading_controller> leader_for(const cluster_questions& cluster,
                                             const address_list& addresses,
                                             const broker_name& name) {
  auto found = find_leader(cluster, addresses);
  for (const auto& follower : found.followers)
    if (std::ranges::count(follower.reigns, name, &reign::broker) > 0)
      refuse_without_leader(addresses);
  return std::move(found.leader);
}

bool is_in_routes(const cluster_questions& cluster, const broker_name& name) {
  return std::ranges::count(cluster.brokers(), name, &broker_info::name) > 0;
}

void await_controllers(const cluster_questions& cluster, const std::vector<std::string>& wanted) {
  constexpr std::chrono::milliseconds between_looks{50};
  const auto is_led = [&] {
    return std::ranges::any_of(controllers(cluster, wanted), [](const controller_report& one) {
      return one.status && one.status->leader == one.status->id;
    });
  };
  const auto deadline = cluster.now() + promotion_limit;
  while (!std::ranges::is_permutation(controllers_of_brokers(cluster), wanted) || !is_led()) {
    if (cluster.now() > deadline)
      refuse(errc::request_timeout,
             "the controllers have committed the change, but the new set has no leader yet, or a "
             "broker does not know it; see cafmq cluster show");
    cluster.sleep_for(between_looks);
  }
}

/// Controllers restart with their name servers, so this waits for an election. If none ends, the
/// last state of a follower counts.
replica_listing known_broker_names(const cluster_questions& cluster,
                                   const std::vector<std::string>& addresses) {
  const auto deadline = cluster.now() + std::chrono::seconds{5};
  std::vector<std::string> followers;
  do {
    followers.clear();
    for (const auto& address : addresses) {
      auto listing = replicas_at(cluster, address);
      if (listing) return std::move(*listing);
      if (code_of(listing.error()) == errc::is_slave) followers.push_back(address);
    }
    if (followers.empty()) return {};
    cluster.sleep_for(std::chrono::milliseconds{100});
  } while (cluster.now() < deadline);
  replica_listing result;
  for (const auto& one : controllers(cluster, followers))
    if (one.status)
      for (const auto& last : one.status->reigns)
        result.brokers.push_back({last, {}});
  return result;
}

} // namespace

caf::expected<replica_listing> replicas_at(const cluster_questions& cluster,
                                           const std::string& leader) {
  const auto link = cluster.ask<controller_link>(cluster.connector(), connect_controller{leader});
  if (!link) return link.error();
  return cluster.ask<replica_listing>(*link, list_replicas{});
}

std::vector<unreachable_broker> absent_masters(const cluster_questions& cluster,
                                               const broker_choice& where) {
  const auto known = cluster.info_after_switchover();
  auto result = absent_masters_in(known, where);
  const auto brokers = brokers_of(known);
  const auto master = std::ranges::find_if(brokers, [&](const broker_info& one) {
    return one.id == 0 && is_chosen(where, one.cluster, one.name);
  });
  if (!where.broker.empty() || master == brokers.end()) return result;
  const auto status = cluster.try_broker<broker_status>(*master, get_broker_status{});
  if (!status) return result;
  for (const auto& [last, replicas] : known_broker_names(cluster, status->controllers).brokers) {
    const auto& name = last.broker;
    const auto is_elsewhere = [&](const missing_broker& one) {
      return one.broker == name && !is_chosen(where, one.cluster, name);
    };
    if (last.epoch == 0 || std::ranges::count(brokers, name, &broker_info::name) > 0
        || std::ranges::count(result, name, &unreachable_broker::broker) > 0
        || std::ranges::any_of(known.missing, is_elsewhere))
      continue;
    const auto running = std::ranges::find_if(replicas, &known_replica::is_running);
    if (running == replicas.end()) {
      result.push_back({name, "broker " + name.value
                                + " is stopped (if for good: cafmq cluster forget " + name.value
                                + ")"});
    } else if (const auto other = cluster.try_broker<broker_status>(
                 broker_info{{}, name, running->id, running->address}, get_broker_status{});
               other && other->cluster == master->cluster) { // clusters can share controllers
      result.push_back({name, "broker " + name.value + " is not registered with the name server"});
    }
  }
  return result;
}

std::vector<known_replica> forgettable_at_controllers(const cluster_questions& cluster,
                                                      const broker_name& name,
                                                      const std::string& address) {
  const auto addresses = controllers_of_brokers(cluster);
  for (int attempts_left = 3;; --attempts_left) {
    const auto leader = leader_for(cluster, addresses, name);
    if (!leader) return {};
    auto found = forgettable(cluster, *leader, name, address, is_in_routes(cluster, name));
    if (found) return std::move(found->replicas);
    if (attempts_left == 1) refuse(found.error()); // else the leader may just have changed
  }
}

std::vector<known_replica> forget_at_controllers(const cluster_questions& cluster,
                                                 const broker_name& name,
                                                 const std::string& address) {
  const bool is_registered = is_in_routes(cluster, name);
  const auto addresses = controllers_of_brokers(cluster);
  constexpr std::chrono::milliseconds forget_patience{3'000};
  std::optional<admin_port::time_point> deadline;
  std::vector<known_replica> in_doubt; // a leader that has been replaced may have committed it
  for (;; cluster.sleep_for(forget_patience / 10)) {
    const auto leader = leader_for(cluster, addresses, name);
    if (!leader) return in_doubt;
    if (!deadline) deadline = cluster.now() + forget_patience;
    const auto found = forgettable(cluster, *leader, name, address, is_registered);
    if (found && found->replicas.empty()) return in_doubt;
    const auto last = found ? cluster.ask<reign>(
                        leader->handle, forget_reign{name, found->is_whole_name ? "" : address})
                            : found.error();
    if (last) return found->replicas;
    const auto code = code_of(last.error());
    if (found && code == errc::is_slave) in_doubt = found->replicas;
    // invalid_parameter: for one lease, a new leader cannot tell whether a replica runs.
    const bool may_pass =
      code == errc::invalid_parameter || code == errc::is_slave || code == errc::broker_not_exist;
    if (!may_pass || cluster.now() >= *deadline) refuse(last.error());
  }
}

controller_set_preview preview_controller_set(const cluster_questions& cluster,
                                              const std::vector<std::string>& added,
                                              const std::vector<std::string>& removed) {
  auto wanted = controllers_before_change(cluster, added, removed);
  const auto leader = leader_of(cluster, wanted).handle;
  const auto now = cluster.ask<controller_set>(leader, get_controller_set{});
  if (!now) refuse(now.error());
  if (now->members.size() > 1 || now->generation > 0) { // a single one need not know its address
    wanted.clear();
    for (const auto& one : now->members)
      wanted.push_back(one.address);
  }
  const auto before = wanted;
  wanted = after_change(before, added, removed);
  if (wanted == before) { // a repeated command, or one with its addresses swapped
    if (!removed.empty())
      for (const auto& one : controllers(cluster, added))
        if (!one.status)
          refuse(
            errc::invalid_parameter,
            "nothing was changed: " + one.address
              + " is a controller already, and does not respond; to replace it, name it first");
    return {leader, *now, before, wanted};
  }
  const auto kept = std::ranges::count_if(
    before, [&](const auto& one) { return std::ranges::count(wanted, one) > 0; });
  if (!removed.empty() && kept == std::ssize(before))
    refuse(errc::invalid_parameter,
           removed.front() + " is not a controller; cafmq cluster show lists them");
  return {leader, *now, before, wanted};
}

controller_set change_controller_set(const cluster_questions& cluster,
                                     const std::vector<std::string>& added,
                                     const std::vector<std::string>& removed) {
  const auto [leader, now, before, wanted] = preview_controller_set(cluster, added, removed);
  if (wanted == before) return now;
  auto changed = cluster.ask<controller_set>(leader, change_controllers{now.generation, wanted});
  if (!changed) refuse(changed.error());
  await_controllers(cluster, wanted);
  return std::move(*changed);
}

std::vector<controller_report> controllers(const cluster_questions& cluster,
                                           const std::vector<std::string>& addresses) {
  std::vector<controller_report> found;
  for (const auto& address : addresses) {
    auto status = [&]() -> caf::expected<controller_status> {
      const auto link =
        cluster.ask<controller_link>(cluster.connector(), connect_controller{address});
      if (!link) return link.error();
      return cluster.ask<controller_status>(link->handle, get_controller_status{});
    }();
    if (status)
      found.push_back({address, std::move(*status)});
    else
      found.push_back({address, failure{code_of(status.error()), sentence(status.error())}});
  }
  return found;
}

bool leaves_master_change_open(errc code) {
  return code == errc::request_timeout || code == errc::is_slave || code == errc::client_closed
         || code == errc::system_error;
}

promotion_preview preview_promotion(const cluster_questions& cluster, const broker_name& name,
                                    std::int64_t member, bool is_forced,
                                    const std::string& address) {
  const auto members =
    address.empty() ? members_of(cluster, name) : member_at(cluster, name, address);
  if (!is_forced) require_controllers(members.front());
  const auto successor = find_member(members, name, member);
  promotion_preview result{address.empty() ? successor->broker.address : address,
                           successor->status.replication.duty == broker_duty::leading,
                           {}};
  if (successor->status.controllers.empty()) return result;
  const auto reigns = leader_of(cluster, successor->status.controllers).status.reigns;
  const auto current = std::ranges::find(reigns, name, &reign::broker);
  if (current == reigns.end()) return result;
  if (!is_forced && std::ranges::count(current->in_sync, member) == 0)
    refuse(errc::invalid_parameter, "replica " + std::to_string(member) + " of " + name.value
                                      + " is not in sync: it lacks messages, or is offline");
  result.current = *current;
  return result;
}

promotion promote(const cluster_questions& cluster, const broker_name& name, std::int64_t member,
                  promoted_for reason) {
  const auto members = members_of(cluster, name);
  const auto& addresses = members.front().status.controllers;
  require_controllers(members.front());
  const auto successor = find_member(members, name, member);
  const auto controller = leader_of(cluster, addresses);
  const auto former = std::ranges::find(
    members, broker_duty::leading, [](const auto& one) { return one.status.replication.duty; });
  const auto& reigns = controller.status.reigns;
  const auto current = std::ranges::find(reigns, name, &reign::broker);
  if (former == successor && current != reigns.end() && current->master == member) {
    if (reason == promoted_for::choice)
      if (const auto pinned = cluster.ask<reign>(controller.handle, promote_member{name, member});
          !pinned)
        refuse(pinned.error());
    return {*current, {}, true};
  }
  const auto to = link_to(cluster, successor->broker);
  change_watch watch{cluster,
                     former == members.end() ? broker_handle{} : link_to(cluster, former->broker)};
  auto now = change_master(cluster, controller.handle,
                           promote_member{name, member, reason != promoted_for::restart}, watch);
  const auto pause = watch.await(to);
  return {std::move(now), pause, false};
}

promotion force_promote(const cluster_questions& cluster, const broker_name& name,
                        std::int64_t member, const std::string& address) {
  const auto members =
    address.empty() ? members_of(cluster, name) : member_at(cluster, name, address);
  const auto successor = find_member(members, name, member);
  const auto& addresses = successor->status.controllers;
  const auto to = link_to(cluster, successor->broker);
  const force_master request{name, member};
  change_watch watch{cluster, broker_handle{}};
  auto now = addresses.empty()
               ? change_master(cluster, to, request, watch)
               : change_master(cluster, leader_of(cluster, addresses).handle, request, watch);
  const auto pause = watch.await(to);
  return {std::move(now), pause, successor->status.replication.duty == broker_duty::leading};
}

done send_again(const cluster_questions& cluster, send_batch message, const broker_name& broker) {
  const auto route = cluster.route(message.topic);
  const auto queues = std::ranges::find_if(
    route.queues, [&](const auto& one) { return broker.value.empty() || one.broker == broker; });
  if (queues == route.queues.end())
    refuse(errc::topic_not_exist, "broker " + broker.value + " does not have the topic");
  if (broker.value.empty() && route.queues.size() > 1)
    refuse(errc::invalid_parameter,
           "several brokers have the topic; name the replica's with --broker");
  const auto master = master_of(route, queues->broker);
  if (!master) refuse(master.error());
  message.queue.value %= std::max(queues->write_queues, 1);
  const auto receipt = cluster.ask_broker<send_receipt>(*master, message);
  if (receipt.status != send_status::send_ok)
    refuse(errc::service_not_available,
           "the master stored it without confirmation from a second replica");
  return {};
}

} // namespace cafmq::administration
