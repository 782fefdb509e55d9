#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/admin/cluster_info.hpp"
#include "messages/name_server_local.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::remoting {

/// What brokers and tools ask a name server, besides `request_code` (RocketMQ: RequestCode.java).
enum class name_server_code : std::int32_t {
  put_kv_config = 100,
  register_broker = 103,
  unregister_broker = 104,
  register_topic = 217,
  get_kv_namespace = 219,
  get_cluster_topics = 224,
  query_data_version = 322,
  get_replicas = 901,
  broker_heartbeat = 904,
};

/// In each request of a process that has a zone (RocketMQ: DynamicalExtFieldRPCHook.java).
inline constexpr const char* zone_name_field = "__ZONE_NAME";
inline constexpr const char* zone_mode_field = "__ZONE_MODE";

struct registration_header {
  register_apache_broker broker; ///< without version and topics
  bool is_compressed = false;
  std::int64_t body_crc = 0; ///< 0: not given
};
/// Error: system_error.
caf::expected<registration_header> read_registration_header(const command& request);
/// The body is JSON, or with `compressedRegister` a zlib stream. Error: system_error.
caf::expected<register_apache_broker> read_registration(const registration_header& header,
                                                        std::string_view body);

/// The same request for Apache's name server.
std::string registration_body(const register_broker& broker);
command_fields registration_fields(const register_broker& broker, std::string_view body);

/// The topics in Apache's `topicConfigTable`. Error: system_error.
caf::expected<std::vector<topic_config>> read_topic_table(std::string_view body);

/// Error: system_error.
caf::expected<set_topic_queues> read_topic_queues(const command& request);

std::string route_body(const ordered_route& route);
std::string replicas_body(const broker_route& broker);

// As `read_route` and `read_cluster`, but sorted, and also from the JSON of Apache's name servers.

caf::expected<topic_route> read_any_route(std::string_view body, const topic_name& topic);
/// With the order configuration applied.
caf::expected<topic_route> read_client_route(std::string_view body, const topic_name& topic);
caf::expected<cluster_info> read_any_cluster(std::string_view body);

/// The write queues by broker in "broker-a:4;broker-b:4"; nullopt: the text is not of that form.
std::optional<std::map<broker_name, std::int32_t>> read_order_config(std::string_view text);
/// Leaves only those queues writable. An empty or invalid text changes nothing.
void apply_order_config(topic_route& route, std::string_view text);

/// One namespace of the key-value configuration.
std::string kv_body(const kv_entries& entries);
kv_entries read_kv_body(std::string_view body);

/// All of it, as in Apache's kvConfig.json.
std::string kv_file_text(const std::map<std::string, kv_entries>& namespaces);
/// Error: store_corrupt.
caf::expected<std::map<std::string, kv_entries>> read_kv_file(std::string_view text);
/// Whether JSON can hold this text.
bool is_valid_utf8(const std::string& text);

} // namespace cafmq::remoting
