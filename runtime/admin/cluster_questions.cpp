#include "runtime/admin/cluster_questions.hpp"

#include <utility>

#include "messages/duration_text.hpp"

namespace cafmq {

void refuse(errc code, std::string sentence) { throw refused{{code, std::move(sentence)}}; }

void refuse(const caf::error& why) { refuse(code_of(why), sentence(why)); }

void refuse(const broker_info& broker, const caf::error& why) {
  refuse(code_of(why),
         "broker " + broker.name.value + " at " + broker.address + ": " + sentence(why));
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

std::vector<broker_info> cluster_questions::masters(const broker_choice& where) const {
  const auto known = info();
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
  std::string wanted;
  if (!where.broker.empty()) wanted += " " + where.broker;
  if (!where.cluster.empty()) wanted += " in cluster " + where.cluster;
  if (wanted.empty()) refuse(errc::broker_not_exist, "no broker is registered; start one");
  refuse(errc::broker_not_exist,
         "no broker" + wanted + " is registered; cafmq cluster show lists the brokers");
}

cluster_questions::found_masters cluster_questions::find_masters() const {
  const auto known = info();
  found_masters found{brokers_of(known), {}};
  std::erase_if(found.there, [](const broker_info& broker) { return broker.id != 0; });
  for (const auto& broker : known.missing)
    if (broker.broker_id == 0)
      found.missing.push_back({broker.broker,
                               "broker " + broker.broker.value + " at " + broker.address
                                 + " has been missing for " + duration_text(broker.missing_ms),
                               broker.missing_ms});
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
                    "broker " + name.value + " has no master now; start its master again");
}

} // namespace cafmq
