#include <algorithm>

#include "config/config_check.hpp"
#include "config/rocketmq/java_properties.hpp"
#include "config/rocketmq/key_rules.hpp"
#include "messages/codec/crc32.hpp"

namespace cafmq::rocketmq {

namespace {

/// The value that an earlier start derived; else `fresh`, which is then recorded.
std::string derived(const apache_file& file, store_place& store, const std::string& key,
                    const std::string& fresh) {
  const auto saved = file.around.read_file(store.root + "/" + derived_settings_file).value_or("");
  for (const auto& line : parse_java_properties(saved))
    if (line.key == key) return line.value;
  auto& text = store.setup.derived_settings;
  text = (text.empty() ? saved : text) + key + "=" + fresh + "\n";
  return fresh;
}

/// Apache takes the host name. Earlier releases took broker-a, and their stores keep it.
void set_name(apache_file& file, store_place& store) {
  if (file.has("brokerName")) return;
  const auto fresh = store.is_ours ? broker_config{}.broker_name : file.around.host_name;
  file.set("broker.brokerName", derived(file, store, "brokerName", fresh));
}

/// Apache replicates over a port of its own, on all interfaces. Here nodes use the clients' port.
void drop_unbound_node_host(apache_file& file, const std::string& bound) {
  const auto given = file.text("brokerIP2");
  const bool is_bound =
    bound == "::" || bound == given || (bound == "0.0.0.0" && given.find(':') == std::string::npos);
  if (given.empty() || (is_bound && given != "0.0.0.0" && given != "::")) return;
  file.translate_override("brokerIP2");
  file.set("broker.brokerIP2", "");
  file.note("brokerIP2",
            "is not used, because the broker listens at " + bound + "; other nodes dial brokerIP1");
}

/// Returns host:port.
std::string set_address(apache_file& file, const std::string& own_address) {
  const auto given = file.text("brokerIP1");
  const auto host = host_with_brackets(given.empty() ? own_address : given);
  const bool is_ipv6 = host.starts_with('[');
  const auto bound = set_bind_address(file, "broker", is_ipv6 ? "::" : "0.0.0.0");
  drop_unbound_node_host(file, bound);
  file.translate_override("brokerIP1");
  file.set("broker.brokerIP1", is_ipv4(host) ? host : file.around.ipv4_of(host));
  // A loopback address is usual for a container with a port mapping.
  const bool is_mapped = is_loopback(host) && !is_loopback(bound);
  if (!file.has("advertisedHost") && (!is_ipv4(host) || is_mapped))
    file.set("broker.advertisedHost", host, "brokerIP1");
  if (is_mapped)
    file.note("brokerIP1", "is " + host + ", so only clients on this machine reach the broker");
  const auto port = file.number("listenPort", broker_config{}.listen_port);
  if (!file.has("vipListenPort") && port > 2 && port <= 65'535) // clients look for it two below
    file.set("broker.vipListenPort", std::to_string(port - 2));
  return host + ":" + std::to_string(port);
}

/// Apache has no key for it.
void set_zone(apache_file& file) {
  for (const auto& zone : {file.text("zoneName"), file.system_property("rocketmq.zone"),
                           file.variable("ROCKETMQ_ZONE")})
    if (!trimmed(zone).empty()) return file.set("broker.zoneName", std::string{trimmed(zone)});
}

void set_name_servers(apache_file& file) {
  for (const auto& addresses :
       {file.around.name_servers, file.text("namesrvAddr"),
        file.system_property("rocketmq.namesrv.addr"), file.variable("NAMESRV_ADDR")})
    if (!trimmed(addresses).empty()) return file.set("broker.namesrvAddr", address_list(addresses));
  file.refuse("namesrvAddr", "is missing, so no client would find the broker; set it in the file, "
                             "with -n, or in the variable NAMESRV_ADDR");
}

/// Apache's controllers hand out the ids, whatever the file says. Here a replica brings its own:
/// the one that it had so far, or one made from its address.
std::string replica_id(apache_file& file, store_place& store, const std::string& address) {
  constexpr std::uint32_t first_made = 1'000, made_count = 999'000;
  const auto hash = crc32({reinterpret_cast<const std::uint8_t*>(address.data()), address.size()});
  auto fresh = std::to_string(first_made + hash % made_count);
  auto path = file.text("storePathBrokerIdentity");
  if (path.empty()) path = store.root + "/brokerIdentity";
  const auto identity = split_list(file.around.read_file(path).value_or(""), '#');
  if (identity.size() == 3) fresh = identity[2]; // cluster#name#id
  const auto given = file.number("brokerId", -1);
  if (given > 0 && (store.is_ours || file.is_override("brokerId"))) fresh = std::to_string(given);
  auto id = derived(file, store, "brokerId", fresh);
  if (given > 0 && id != std::to_string(given) && !file.is_override("brokerId"))
    file.note("brokerId", "has no effect in controller mode, as with Apache; the id is " + id
                            + ", unless it is given with --set");
  return id;
}

/// Whether controllers elect the master.
bool uses_controllers(apache_file& file, const std::string& broker_role) {
  const bool has_address = !file.text("controllerAddr").empty();
  if (file.flag("enableControllerMode")) {
    if (!has_address) file.refuse("enableControllerMode", "needs controllerAddr");
    return true;
  }
  if (!has_address) return false;
  // This is CafMQ's own way to say so; for Apache a master cannot have such an id.
  if (!file.has("enableControllerMode") && broker_role != "SLAVE" && file.number("brokerId", 0) > 0)
    return true;
  file.note("controllerAddr", "has no effect without enableControllerMode=true");
  file.set("broker.controllerAddr", "");
  return false;
}

/// Apache waits for `inSyncReplicas` copies, or with enableAutoInSyncReplicas for as many of them
/// as there are. A SYNC_MASTER here waits for at least two.
void set_required_copies(apache_file& file, bool is_sync, bool has_controllers) {
  const auto wanted = file.number("inSyncReplicas", 1);
  auto least = file.number("minInSyncReplicas", 1);
  const bool adapts = file.flag("enableAutoInSyncReplicas") && !has_controllers;
  const bool waits_for_all = has_controllers && file.flag("allAckInSyncStateSet");
  if (is_sync && adapts && wanted > std::max<std::int64_t>(2, least))
    file.refuse("inSyncReplicas", "is above 2, which enableAutoInSyncReplicas does not support "
                                  "here; turn that off, or use controllers");
  if (!adapts && !waits_for_all) least = std::max(least, wanted);
  const bool is_written = file.has("inSyncReplicas") || file.has("minInSyncReplicas");
  file.set("broker.minInSyncReplicas", std::to_string(!is_written ? 0 : is_sync ? least : 1));
  if (is_sync && !is_written && !has_controllers)
    file.note("brokerRole", "SYNC_MASTER refuses sends until a slave is in sync, while RocketMQ 5 "
                            "acknowledges them alone; start a slave, or write ASYNC_MASTER");
  else if (is_sync && !is_written)
    file.note(
      file.has("enableControllerMode") ? "enableControllerMode" : "controllerAddr",
      "sends are refused until a majority of the replicas, and at least two, are in sync, while "
      "RocketMQ acknowledges them alone; start the other replicas, or write minInSyncReplicas=1");
  else if (is_sync && least == 1 && !has_controllers)
    file.note("brokerRole",
              "without a slave, SYNC_MASTER stores each send but responds SLAVE_NOT_AVAILABLE, "
              "while RocketMQ 5 responds SEND_OK; start a slave, or write ASYNC_MASTER");
  if (waits_for_all) file.set("broker.allAckInSyncStateSet", "true");
}

void set_replication(apache_file& file, store_place& store, const std::string& address) {
  const auto given =
    file.choice("brokerRole", {"ASYNC_MASTER", "SYNC_MASTER", "SLAVE"}, "ASYNC_MASTER");
  const bool has_controllers = uses_controllers(file, given);
  bool is_sync = given == "SYNC_MASTER";
  if (has_controllers) {
    is_sync |= !file.has("brokerRole") || given == "SLAVE" || file.flag("allAckInSyncStateSet")
               || file.number("inSyncReplicas", 1) > 1 || file.number("minInSyncReplicas", 1) > 1;
    file.set("broker.brokerRole", is_sync ? "SYNC_MASTER" : "ASYNC_MASTER");
    if (file.flag("enableControllerMode"))
      file.set("broker.brokerId", replica_id(file, store, address));
    if (!store.is_ours && !file.around.list_folder(store.root + "/consumequeue").empty())
      file.note("enableControllerMode", "the state of Apache's controllers is not migrated; start "
                                        "the replica that was the master first");
  } else if (const auto id = file.number("brokerId", 0); given != "SLAVE" && id != 0) {
    file.note("brokerId", "is " + std::to_string(id) + ", but brokerRole is " + given
                            + ", so Apache takes 0; so does CafMQ");
    file.set("broker.brokerId", "0");
  }
  set_required_copies(file, is_sync, has_controllers);
  if (file.has("haMaxGapNotInSync"))
    file.set(
      "broker.haSlaveFallbehindMax",
      std::to_string(file.number("haMaxGapNotInSync", broker_config{}.ha_slave_fallbehind_max)),
      "haMaxGapNotInSync");
}

/// Keeps a setting that Apache lacks within a limit that the file has lowered.
void set_dependent_keys(apache_file& file) {
  const broker_config usual;
  const auto expiry = file.number("channelExpiredTimeout", usual.channel_expired_timeout.count());
  if (!file.has("scanNotActiveChannelInterval")
      && expiry < usual.scan_not_active_channel_interval.count())
    file.set("broker.scanNotActiveChannelInterval",
             std::to_string(std::max<std::int64_t>(expiry, 1)));
  const auto largest = file.number("maxMessageSize", usual.store.max_message_size);
  if (!file.has("sendBytesInFlightMax") && largest > usual.store.send_bytes_in_flight_max)
    file.set("store.sendBytesInFlightMax", std::to_string(largest));
  constexpr std::int64_t read_write = 6; // the bit for inheritance means nothing on a broker
  if (const auto permission = file.number("brokerPermission", read_write); permission >= 0)
    file.set("broker.brokerPermission", std::to_string(permission & read_write));
}

} // namespace

void translate_broker(apache_file& file, const std::string& own_address, store_place& store) {
  if (const auto files = split_list(file.text("brokerConfigPaths"), ':'); !files.empty())
    file.refuse("brokerConfigPaths",
                "a process runs one broker here; start `cafmq node -n NAME-SERVERS --rocketmq-conf "
                "FILE` for each of "
                  + joined(files, ", "));
  set_name(file, store);
  const auto address = set_address(file, own_address);
  set_name_servers(file);
  set_zone(file);
  set_replication(file, store, address);
  set_dependent_keys(file);
}

} // namespace cafmq::rocketmq
