#include "messages/remoting/controller_bodies.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "messages/errors.hpp"

namespace cafmq::remoting {

namespace {

std::string controller_body(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

} // namespace

caf::expected<command_fields> metadata_fields(const controller_status& status,
                                              const controller_set& set) {
  const auto leader = std::ranges::find(set.members, status.leader, &controller_member::id);
  if (leader == set.members.end())
    return make_error(errc::service_not_available, "this controller knows no leader");
  std::string peers;
  for (const auto& [id, address] : set.members)
    peers += std::to_string(id) + ":" + address + ";";
  return command_fields{{"group", "controllers"},
                        {"controllerLeaderId", std::to_string(leader->id)},
                        {"controllerLeaderAddress", leader->address},
                        {"isLeader", status.leader == status.id ? "true" : "false"},
                        {"peers", peers}};
}

caf::expected<std::vector<std::string>> read_broker_names(std::string_view body) {
  // Anybody can send it, so it is not built up beyond a flat list.
  constexpr std::size_t bytes_max = std::size_t{256} * 1024;
  const bool is_flat = body.size() <= bytes_max && std::ranges::count(body, '[') == 1
                       && std::ranges::count(body, '{') == 0;
  const auto list = is_flat ? nlohmann::json::parse(body, nullptr, false) : nlohmann::json{};
  if (!list.is_array()
      || !std::ranges::all_of(list, [](const auto& one) { return one.is_string(); }))
    return make_error(errc::invalid_parameter,
                      "the request must be a list of broker names, of at most 256 KiB");
  return list.get<std::vector<std::string>>();
}

std::string sync_state_body(const replica_listing& listing, const std::vector<std::string>& names) {
  auto table = nlohmann::json::object();
  for (const auto& [current, replicas] : listing.brokers) {
    if (std::ranges::count(names, current.broker.value) == 0) continue;
    auto& entry = table[current.broker.value];
    entry = {{"masterBrokerId", current.master},
             {"masterAddress", current.address},
             {"masterEpoch", current.epoch},
             {"syncStateSetEpoch", current.revision},
             {"inSyncReplicas", nlohmann::json::array()},
             {"notInSyncReplicas", nlohmann::json::array()}};
    for (const auto& one : replicas)
      entry[std::ranges::count(current.in_sync, one.id) > 0 ? "inSyncReplicas"
                                                            : "notInSyncReplicas"]
        .push_back({{"brokerName", current.broker.value},
                    {"brokerId", one.id},
                    {"brokerAddress", one.address},
                    {"alive", one.is_running}});
  }
  return controller_body({{"replicasInfoTable", table}});
}

command_fields election_fields(const reign& elected) {
  return {{"masterBrokerId", std::to_string(elected.master)},
          {"masterAddress", elected.address},
          {"masterEpoch", std::to_string(elected.epoch)},
          {"syncStateSetEpoch", std::to_string(elected.revision)}};
}

std::string member_group_body(const std::string& cluster, const broker_replicas& broker) {
  auto addresses = nlohmann::json::object();
  for (const auto& one : broker.replicas)
    addresses[std::to_string(one.id)] = one.address;
  return controller_body(
    {{"cluster", cluster}, {"brokerName", broker.reign.broker.value}, {"brokerAddrs", addresses}});
}

std::string epochs_body(const std::string& cluster, const std::string& broker, std::int64_t id,
                        const log_extent& log) {
  auto epochs = nlohmann::json::array();
  for (const auto& one : log.epochs) {
    if (!epochs.empty()) epochs.back()["endOffset"] = one.start.value;
    epochs.push_back(
      {{"epoch", one.number}, {"startOffset", one.start.value}, {"endOffset", log.end.value}});
  }
  return controller_body({{"clusterName", cluster},
                          {"brokerName", broker},
                          {"brokerId", id},
                          {"epochList", epochs},
                          {"maxOffset", log.end.value}});
}

} // namespace cafmq::remoting
