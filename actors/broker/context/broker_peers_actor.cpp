#include "actors/broker/context/broker_peers_actor.hpp"

#include <algorithm>
#include <charconv>

#include "actors/support/countdown.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/admin/topic_overview.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/codec/reserved_address.hpp"
#include "messages/errors.hpp"
#include "messages/group_flow.hpp"
#include "messages/name_server.hpp"
#include "messages/reachability.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::seconds peer_request_limit{2};
/// Failures that are further apart have different causes.
constexpr std::chrono::seconds failure_gap_max{5};

} // namespace

void broker_peers::link_to(const std::string& address, const on_link& then) {
  if (const auto known = links_.find(address); known != links_.end()) return then(known->second);
  dials_[address].push_back(then);
  if (dials_[address].size() > 1) return;
  const auto finish = [=, this](const caf::expected<broker_link>& link) {
    // Apache's broker is dialed again, because a migration may have replaced it.
    if (link && link->is_native) {
      links_[address] = *link;
      broker_.actor()->monitor(link->handle);
    }
    const auto waiting = dials_.extract(address);
    for (const auto& one : waiting.mapped())
      one(link);
  };
  make_request(broker_.actor(), connector_, peer_request_limit, connect_broker{address})
    .then([=](const broker_link& link) { finish(link); },
          [=](const caf::error& why) {
            const bool is_apache = code_of(why) == errc::not_supported;
            finish(is_apache ? why : make_error(errc::service_not_available, sentence(why)));
          });
}

template <class Reply, class Request>
void broker_peers::ask_peer(const broker_name& broker, const Request& request,
                            const std::function<void(const caf::expected<Reply>&)>& then) {
  const auto ask = [=, this](const broker_handle& to, const std::string& address) {
    make_request(broker_.actor(), to, peer_request_limit, request)
      .then([=](const Reply& reply) { then(reply); },
            [=, this](const caf::error& why) {
              if (why.category() != error_category) links_.erase(address);
              then(why);
            });
  };
  if (broker.value == broker_.config().broker_name) return ask(broker_.handle(), {});
  const auto& known = brokers_;
  const auto route = std::ranges::find(known, broker, &broker_route::broker);
  if (route == known.end()) return then(make_error(errc::broker_not_exist, "it is not registered"));
  std::int64_t id = 0;
  if constexpr (requires { request.group; }) id = request.group.value.empty() ? 0 : route->acting;
  const auto replica = route->addresses.find(id);
  if (replica == route->addresses.end())
    return then(make_error(errc::is_slave, "it has no master"));
  const auto address = replica->second;
  link_to(address, [=](const caf::expected<broker_link>& link) {
    if (!link) return then(link.error());
    ask(link->handle, address);
  });
}

bool broker_peers::is_missing(const broker_name& broker) const {
  return std::ranges::count(missing_, broker, &missing_broker::broker) > 0;
}

bool broker_peers::forget(const caf::actor_addr& who) {
  return std::erase_if(links_, [&](const auto& one) { return one.second.handle.address() == who; })
         > 0;
}

void broker_peers::look_up(const topic_name& topic,
                           const std::function<void(caf::expected<std::set<broker_name>>)>& then) {
  if (broker_.config().namesrv_addr.empty()) return then(std::set<broker_name>{});
  const auto server = name_server_(name_server_turn_);
  if (!server) return then(make_error(errc::no_name_server));
  const auto fail = [=](const caf::error& why) { then(why); };
  const auto take = [=, this](const topic_route& route) {
    std::set<broker_name> names;
    for (const auto& one : route.brokers)
      names.insert(one.broker);
    make_request(broker_.actor(), server, peer_request_limit, get_cluster_info{})
      .then(
        [=, this](const cluster_info& cluster) {
          brokers_ = cluster.brokers;
          missing_ = cluster.missing;
          then(names);
        },
        fail);
  };
  make_request(broker_.actor(), server, peer_request_limit, get_topic_route{topic})
    .then(take, fail);
}

void broker_peers::find_masters(
  const topic_name& topic, const std::function<void(caf::expected<std::set<broker_name>>)>& then) {
  const auto server = name_server_(name_server_turn_);
  if (!server) return then(make_error(errc::no_name_server));
  const auto fail = [=](const caf::error& why) { then(why); };
  const auto take = [=, this](const topic_route& route) {
    const auto list = [=](const name_server_status& status) {
      std::set<broker_name> names;
      for (const auto& one : route.brokers)
        if (one.addresses.contains(0)
            && std::ranges::count(status.silent_replicas, one.addresses.at(0)) == 0)
          names.insert(one.broker);
      then(names);
    };
    make_request(broker_.actor(), server, peer_request_limit, get_name_server_status{})
      .then(list, fail);
  };
  make_request(broker_.actor(), server, peer_request_limit, get_cluster_info{})
    .then(
      [=, this](const cluster_info& cluster) {
        if (cluster.awaits_missing)
          return fail(make_error(errc::service_not_available, "the name server is starting"));
        make_request(broker_.actor(), server, peer_request_limit, get_topic_route{topic})
          .then(take, fail);
      },
      fail);
}

void broker_peers::find_missing(
  const topic_name& topic, const std::function<void(caf::expected<std::set<broker_name>>)>& then) {
  if (missing_.empty()) return then(std::set<broker_name>{});
  const auto server = name_server_(name_server_turn_);
  if (!server) return then(make_error(errc::no_name_server));
  make_request(broker_.actor(), server, peer_request_limit, describe_topics{topic.value})
    .then(
      [=](const topic_overview& found) {
        std::set<broker_name> names;
        for (const auto& one : found.topics)
          for (const auto& part : one.missing)
            if ((part.perm & permission::write) != 0) names.insert(part.broker);
        then(names);
      },
      [=](const caf::error& why) { then(why); });
}

void broker_peers::check_not_missing(const topic_name& topic, const confirmation& then) {
  const auto server = name_server_(name_server_turn_);
  if (!server) return then({}); // M3: a broker serves without name servers
  const auto on_error = [=, this](const caf::error& why) {
    if (reason_of(why) == error_reason::topic_unreachable) return then(why);
    if (code_of(why) == errc::topic_not_exist) return then({});
    use_next_name_server();
    then(make_error(errc::system_busy, "a name server must say whether topic " + topic.value
                                         + " exists: " + sentence(why)));
  };
  make_request(broker_.actor(), server, peer_request_limit, get_topic_route{topic})
    .then([=](const topic_route&) { then({}); }, on_error);
}

void broker_peers::find_others_with(
  const topic_name& topic, const std::function<void(caf::expected<std::set<broker_name>>)>& then) {
  if (broker_.config().namesrv_addr.empty()) return then(std::set<broker_name>{});
  const auto server = name_server_(name_server_turn_);
  if (!server) return then(make_error(errc::no_name_server));
  const auto fail = [=, this](const caf::error& why) {
    use_next_name_server();
    then(why);
  };
  const auto ask_all = [=, this](const topic_overview& listed) {
    const auto found = std::make_shared<std::set<broker_name>>();
    for (const auto& one : listed.topics)
      for (const auto* parts : {&one.queues, &one.missing})
        for (const auto& part : *parts)
          found->insert(part.broker);
    const auto all = brokers_;
    const countdown open{all.size(), [=, own = broker_.config().broker_name](const caf::error&) {
                           found->erase({own});
                           then(*found);
                         }};
    for (const auto& one : all)
      ask_peer<topic_configs>(one.broker, get_topic_configs{topic},
                              [=, name = one.broker](const caf::expected<topic_configs>& known) {
                                if (known)
                                  found->insert(name);
                                else if (const auto code = code_of(known.error());
                                         code == errc::topic_not_exist
                                         || code == errc::not_supported)
                                  found->erase(name);
                                open.finish();
                              });
  };
  make_request(broker_.actor(), server, peer_request_limit, get_cluster_info{})
    .then(
      [=, this](const cluster_info& cluster) {
        brokers_ = cluster.brokers;
        missing_ = cluster.missing;
        make_request(broker_.actor(), server, peer_request_limit, describe_topics{topic.value})
          .then(ask_all, [=](const caf::error& why) {
            // Apache's name server knows no missing brokers.
            code_of(why) == errc::not_supported ? ask_all({}) : fail(why);
          });
      },
      fail);
}

void broker_peers::forward(const broker_name& broker, const send_batch& batch,
                           const std::function<void(const caf::expected<send_receipt>&)>& then) {
  const auto route = std::ranges::find(brokers_, broker, &broker_route::broker);
  const auto address = route != brokers_.end() && route->addresses.contains(0)
                         ? route->addresses.at(0)
                         : std::string{};
  ask_peer<send_receipt>(
    broker, batch, [=, this, topic = batch.topic](caf::expected<send_receipt> receipt) {
      if (receipt)
        failures_.erase(broker);
      else if (is_unreachable(receipt.error()) && !is_layout_error(receipt.error()))
        note_failure(broker, topic);
      if (const auto colon = address.rfind(':'); receipt && colon != std::string::npos) {
        const auto host = std::string_view{address}.substr(0, colon);
        if (!parse_ipv4(host, receipt->store_address))
          receipt->store_address = reserved_address_of(host);
        std::from_chars(&address[colon + 1], address.data() + address.size(), receipt->store_port);
      }
      if (receipt)
        for (auto& one : receipt->messages)
          if (one.broker.value.empty()) {
            one.broker = broker;
            one.store_address = receipt->store_address;
            one.store_port = receipt->store_port;
          }
      then(receipt);
    });
}

void broker_peers::forward(
  const broker_name& broker, const end_transactions& decisions,
  const std::function<void(const caf::expected<transactions_ended>&)>& then) {
  ask_peer<transactions_ended>(broker, decisions, then);
}

bool broker_peers::is_unreachable(const caf::error& why) {
  const auto code = code_of(why);
  return why.category() != error_category || code == errc::is_slave
         || code == errc::broker_not_exist || code == errc::service_not_available;
}

void broker_peers::note_failure(const broker_name& broker, const topic_name& topic) {
  constexpr std::chrono::milliseconds look_up_interval{50};
  const auto now = broker_.now();
  auto& run = failures_.try_emplace(broker, failure_run{now, now}).first->second;
  if (now - run.last > failure_gap_max) run.first = now;
  run.last = now;
  if (now < next_look_up_) return;
  next_look_up_ = now + look_up_interval;
  look_up(topic, [this](const caf::expected<std::set<broker_name>>& found) {
    if (!found) use_next_name_server();
  });
}

bool broker_peers::is_failing(const broker_name& broker) const {
  const auto run = failures_.find(broker);
  return run != failures_.end() && run->second.last - run->second.first >= peer_request_limit
         && broker_.now() - run->second.last <= failure_gap_max;
}

void broker_peers::ask_for_layouts(const std::set<broker_name>& brokers, const get_layout& request,
                                   const std::function<void(const layout_reports&)>& then) {
  const auto reports = std::make_shared<layout_reports>();
  const countdown open{brokers.size(), [=](const caf::error&) { then(*reports); }};
  for (const auto& broker : brokers)
    ask_peer<layout_report>(broker, request, [=](const caf::expected<layout_report>& report) {
      reports->emplace(broker, report);
      open.finish();
    });
}

void broker_peers::ask_for_demands(
  const group_name& group, const std::function<void(const std::vector<std::int64_t>&)>& then) {
  const auto ask = [=, this] {
    const auto& brokers = brokers_;
    const auto demands = std::make_shared<std::vector<std::int64_t>>();
    const countdown open{brokers.size(), [=](const caf::error&) { then(*demands); }};
    for (const auto& one : brokers)
      if (one.broker.value == broker_.config().broker_name)
        open.finish();
      else
        ask_peer<group_demand>(one.broker, get_group_demand{group},
                               [=](const caf::expected<group_demand>& demand) {
                                 if (demand) demands->push_back(demand->per_second);
                                 open.finish();
                               });
  };
  const auto server = name_server_(name_server_turn_);
  if (!server) return ask();
  make_request(broker_.actor(), server, peer_request_limit, get_cluster_info{})
    .then(
      [=, this](const cluster_info& cluster) {
        brokers_ = cluster.brokers;
        missing_ = cluster.missing;
        ask();
      },
      [=](const caf::error&) { ask(); });
}

} // namespace cafmq
