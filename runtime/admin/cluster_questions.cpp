#include "runtime/admin/cluster_questions.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "messages/duration_text.hpp"
#include "messages/name_server.hpp"
#include "messages/requests/request_rows.hpp"

namespace cafmq {

namespace {

/// For at most the usual time of a switchover.
void await_switchover(admin_port& port, const std::function<bool()>& is_over) {
  const auto end = port.now() + std::chrono::seconds{2};
  while (!is_over() && port.now() < end)
    port.sleep_for(std::chrono::milliseconds{20});
}

/// A master that hands over registers as a slave before its successor registers as the master.
bool may_be_switching(const cluster_info& info) {
  return std::ranges::any_of(info.brokers, [&](const auto& one) {
    return one.addresses.size() > 1 && !one.addresses.contains(0)
           && std::ranges::none_of(info.missing, [&](const auto& lost) {
                return lost.broker == one.broker && lost.broker_id == 0;
              });
  });
}

} // namespace

void refuse(errc code, std::string sentence) { throw refused{{code, std::move(sentence)}}; }

void refuse(const caf::error& why) { throw refused{failure_of(why), reason_of(why)}; }

void refuse(const broker_info& broker, const caf::error& why) {
  const auto who = "broker " + broker.name.value + " at " + broker.address;
  const auto text = sentence(why);
  throw refused{{code_of(why), text.starts_with(who + " ") ? text : who + ": " + text},
                reason_of(why)};
}

cluster_questions::response cluster_questions::call_broker(const std::string& address,
                                                           const caf::message& request) const {
  const auto link = ask<broker_link>(routes(), connect_broker{address});
  if (!link) return link.error();
  return call(link->handle, request);
}

cluster_questions::response
cluster_questions::or_from_successor(response first, const broker_info& master,
                                     const caf::message& request) const {
  if (first || code_of(first.error()) != errc::is_slave) return first;
  const auto successor = successor_of(master);
  return successor ? call_broker(successor->address, request) : std::move(first);
}

std::optional<broker_info> cluster_questions::successor_of(const broker_info& master) const {
  std::optional<broker_info> successor;
  if (master.id != 0) return successor;
  await_switchover(*port_, [&] {
    const auto known = try_name_server<cluster_info>(get_cluster_info{});
    if (!known) return true;
    for (const auto& one : brokers_of(*known))
      if (one.name == master.name && one.id == 0 && one.address != master.address) successor = one;
    return successor.has_value();
  });
  return successor;
}

cluster_info cluster_questions::info() const {
  // Longer than a name server's startup.
  const auto end = now() + std::chrono::seconds{12};
  for (;; sleep_for(std::chrono::milliseconds{100})) {
    auto known = ask_name_server<cluster_info>(get_cluster_info{});
    if (!known.awaits_missing || now() >= end) return known;
  }
}

cluster_info cluster_questions::info_after_switchover() const {
  cluster_info known;
  await_switchover(*port_, [&] {
    known = info();
    return !may_be_switching(known) || *has_waited_in_vain_;
  });
  *has_waited_in_vain_ = may_be_switching(known);
  return known;
}

bool is_chosen(const broker_choice& where, const cluster_name& cluster, const broker_name& broker) {
  return (where.cluster.empty() || cluster.value == where.cluster)
         && (where.broker.empty() || broker.value == where.broker);
}

std::vector<broker_info> brokers_of(const cluster_info& info) {
  std::vector<broker_info> found;
  for (const auto& route : info.brokers)
    for (const auto& [id, address] : route.addresses)
      found.push_back({route.cluster, route.broker, id, address});
  return found;
}

std::vector<unreachable_broker> absent_masters_in(const cluster_info& info,
                                                  const broker_choice& where) {
  std::vector<unreachable_broker> found;
  for (const auto& one : info.missing) // a master comes before its slaves
    if ((one.broker_id == 0
         || std::ranges::count(info.brokers, one.broker, &broker_route::broker) == 0)
        && is_chosen(where, one.cluster, one.broker)
        && std::ranges::count(found, one.broker, &unreachable_broker::broker) == 0)
      found.push_back({one.broker,
                       "broker " + one.broker.value + " at " + one.address
                         + " has been missing for " + duration_text(one.missing_ms),
                       one.missing_ms});
  for (const auto& one : info.brokers)
    if (!one.addresses.contains(0) && is_chosen(where, one.cluster, one.broker)
        && std::ranges::count(found, one.broker, &unreachable_broker::broker) == 0)
      found.push_back({one.broker, "broker " + one.broker.value + " has no master"});
  return found;
}

namespace {

/// A batch with the client's timeout.
class open_calls {
public:
  explicit open_calls(admin_port& port)
      : batch_(port.open_batch()), limit_(port.config().mq_client_api_timeout + answer_grace) {}

  template <class Handle>
  std::size_t send(const Handle& to, const caf::message& request) {
    return batch_->send(caf::actor_cast<caf::actor>(to), request, limit_);
  }
  caf::expected<caf::message> receive(std::size_t number) { return batch_->receive(number); }

private:
  std::unique_ptr<request_batch> batch_;
  std::chrono::milliseconds limit_;
};

/// Whether a name server without brokers would respond like this.
bool is_empty(const caf::expected<caf::message>& response) {
  if (!response) return code_of(response.error()) == errc::topic_not_exist;
  if (response->match_elements<topic_overview>())
    return response->get_as<topic_overview>(0).topics.empty();
  return response->match_elements<cluster_info>()
         && response->get_as<cluster_info>(0).brokers.empty();
}

} // namespace

caf::actor_system& running_system(client_core& core) {
  if (core.has_forked()) refuse(fork_error());
  return core.system();
}

cluster_questions::response cluster_questions::call_untyped(const caf::actor& to,
                                                            const caf::message& request) const {
  open_calls calls{*port_};
  return calls.receive(calls.send(to, request));
}

cluster_questions::response cluster_questions::call_name_server(const caf::message& request) const {
  auto first = call(routes(), request);
  const auto& addresses = config().namesrv_addr;
  if (addresses.size() < 2 || !is_empty(first)) return first;
  const auto own = ask<cluster_info>(routes(), get_cluster_info{});
  if (!own || !own->brokers.empty()) return first;
  for (const auto& address : addresses) {
    const auto link = ask<name_server_link>(connector(), connect_name_server{address});
    if (!link) continue;
    const auto known = ask<cluster_info>(link->handle, get_cluster_info{});
    if (known && (!known->brokers.empty() || (own->missing.empty() && !known->missing.empty())))
      return call(link->handle, request);
  }
  return first;
}

std::vector<cluster_questions::response>
cluster_questions::call_all(const std::vector<broker_info>& brokers,
                            const caf::message& request) const {
  open_calls calls{*port_};
  std::vector<caf::expected<std::size_t>> ids;
  for (const auto& broker : brokers)
    ids.emplace_back(calls.send(routes(), make_message(connect_broker{broker.address})));
  for (auto& id : ids)
    if (auto link = reply_in<broker_link>(calls.receive(*id)); !link)
      id = std::move(link.error());
    else
      id = calls.send(link->handle, request);
  std::vector<response> answers;
  for (const auto& id : ids)
    answers.push_back(id ? calls.receive(*id) : response{id.error()});
  for (std::size_t i = 0; i < answers.size(); ++i)
    answers[i] = or_from_successor(std::move(answers[i]), brokers[i], request);
  return answers;
}

std::vector<cluster_questions::response>
cluster_questions::call_many(const broker_info& broker,
                             const std::vector<caf::message>& requests) const {
  constexpr std::size_t open_max = 500;
  if (requests.empty()) return {};
  const auto link = ask<broker_link>(routes(), connect_broker{broker.address});
  if (!link) return std::vector<response>(requests.size(), link.error());
  open_calls calls{*port_};
  std::vector<std::size_t> ids;
  std::vector<response> answers;
  while (answers.size() < requests.size()) {
    while (ids.size() < std::min(requests.size(), answers.size() + open_max))
      ids.push_back(calls.send(link->handle, requests[ids.size()]));
    answers.push_back(calls.receive(ids[answers.size()]));
    if (!answers.back() && code_of(answers.back().error()) == errc::request_timeout) break;
  }
  answers.resize(requests.size(), answers.back()); // a broker that hangs is not asked on
  return answers;
}

std::vector<broker_info> cluster_questions::masters(const broker_choice& where) const {
  const auto known = info_after_switchover();
  auto found = brokers_of(known);
  std::erase_if(found, [&](const broker_info& broker) {
    return broker.id != 0 || !is_chosen(where, broker.cluster, broker.name);
  });
  if (!found.empty()) return found;
  for (const auto& broker : known.missing)
    if (is_chosen(where, broker.cluster, broker.broker))
      refuse(errc::broker_not_exist, "broker " + broker.broker.value + " at " + broker.address
                                       + " has been missing for " + duration_text(broker.missing_ms)
                                       + "; start it again");
  if (const auto absent = absent_masters_in(known, where); !absent.empty())
    refuse(errc::broker_not_exist, absent.front().problem + "; see cafmq doctor");
  std::string wanted;
  if (!where.broker.empty()) wanted += " " + where.broker;
  if (!where.cluster.empty()) wanted += " in cluster " + where.cluster;
  if (wanted.empty()) refuse(errc::broker_not_exist, "no broker is registered; start one");
  refuse(errc::broker_not_exist,
         "no broker" + wanted + " is registered; cafmq cluster show lists the brokers");
}

cluster_questions::found_masters cluster_questions::find_masters() const {
  const auto known = info_after_switchover();
  found_masters found{brokers_of(known), absent_masters_in(known, {})};
  std::erase_if(found.there, [](const broker_info& broker) { return broker.id != 0; });

  if (found.there.empty() && found.missing.empty())
    refuse(errc::broker_not_exist, "no broker is registered; start one");
  return found;
}

topic_route cluster_questions::route(const topic_name& topic) const {
  return ask_name_server<topic_route>(get_topic_route{topic});
}

caf::expected<broker_info> master_of(const topic_route& route, const broker_name& name) {
  for (const auto& broker : route.brokers)
    if (auto master = broker.addresses.find(0);
        broker.broker == name && master != broker.addresses.end())
      return broker_info{broker.cluster, broker.broker, 0, master->second};
  return make_error(errc::broker_not_exist,
                    "broker " + name.value + " has no master; restart its master");
}

} // namespace cafmq
