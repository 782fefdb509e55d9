#include "config/field_builder.hpp"
#include "messages/consuming.hpp"

namespace cafmq::detail {

namespace {

void add_client_tls(field_builder<client_config>& f) {
  using config = client_config;
  f.flag("useTLS", &config::use_tls, "All connections use TLS; there is no fallback.");
  f.text("tlsTrustCertPath", &config::tls_trust_cert_path,
         "The authorities that sign servers' certificates, a PEM file. The host name is verified, "
         "too. Empty: the system's authorities.");
  f.flag("tlsVerifyServer", &config::tls_verify_server,
         "When off, TLS accepts any certificate, so anyone on the network path can pose as the "
         "server. Only for the protocol ROCKETMQ.");
  f.text("tlsCertPath", &config::tls_cert_path,
         "The client's certificate, a PEM file. With CAFMQ it must be that of an operator or "
         "node.");
  f.text("tlsKeyPath", &config::tls_key_path, "Its private key, a PEM file.");
  f.text("tlsServerName", &config::tls_server_name,
         "The name that servers' certificates must have; empty: the host that is dialed.");
  f.text("tlsNodeNames", &config::tls_node_names,
         "CAFMQ: the names that mark a node's certificate, as in node.clusterTlsNodeNames.");
  f.flag("tlsIfOffered", &config::tls_if_offered,
         "CAFMQ, instead of useTLS while a cluster is being secured: TLS with nodes that have it, "
         "clear text with the others.");
}

void add_shared(field_builder<client_config>& f) {
  using config = client_config;
  f.addresses("namesrvAddr", &config::namesrv_addr,
              "Name servers; the client uses one, and the next if it fails. Empty: the variable "
              "NAMESRV_ADDR, else 127.0.0.1:9876.");
  f.text("clientIP", &config::client_ip,
         "The IPv4 address in client ids and message ids; empty: detected automatically.");
  f.text("instanceName", &config::instance_name,
         "Distinguishes clients on one machine; DEFAULT becomes the process id and start time.");
  f.number("pollNameServerInterval", &config::poll_name_server_interval, "ms", 1, day_ms,
           "How often routes are polled; changes are also pushed.");
  f.number("heartbeatBrokerInterval", &config::heartbeat_broker_interval, "ms", 1, day_ms,
           "How often heartbeats are sent to brokers.");
  f.number("connectTimeout", &config::connect_timeout, "ms", 1, day_ms,
           "Timeout for opening a connection.");
  f.choice("protocol", &config::protocol, {"CAFMQ", "ROCKETMQ"},
           "CAFMQ is for nodes and operators. ROCKETMQ is for applications with a user, and also "
           "reaches Apache's brokers. accessKey implies it, and so does useTLS without "
           "tlsCertPath.");
  f.text("accessKey", &config::access_key, "The user name; empty: no authentication.");
  f.text("secretKey", &config::secret_key,
         "The user's password. With --set, write env:VARIABLE or file:PATH.");
  add_client_tls(f);
  f.number("mqClientApiTimeout", &config::mq_client_api_timeout, "ms", 1, day_ms,
           "Timeout for requests about topics, groups or offsets.");
  f.flag("enableTrace", &config::enable_trace,
         "Clients record a trace of each message, for cafmq message trace.");
}

void add_producer(field_builder<producer_config>& f) {
  using config = producer_config;
  f.text("producerGroup", &config::producer_group, "The default producer group.");
  f.number("sendMsgTimeout", &config::send_msg_timeout, "ms", 1, day_ms,
           "Timeout of a send, including all attempts. For an async send that waits behind others, "
           "it counts from the last progress of its broker.");
  f.number("retryTimesWhenSendFailed", &config::retry_times_when_send_failed, "", 0, 1'000,
           "Number of retries of a sync send, each on another broker if there is one.");
  f.number("retryTimesWhenSendAsyncFailed", &config::retry_times_when_send_async_failed, "", 0,
           1'000, "Number of retries of an async send.");
  f.number("compressMsgBodyOverHowmuch", &config::compress_msg_body_over_howmuch, "bytes", 0,
           int32_max, "Larger bodies are compressed, except in a batch.");
  f.text_of("compressType", &config::compress_type, {"ZLIB", "LZ4", "ZSTD"},
            "The compression algorithm.");
  f.number("compressLevel", &config::compress_level, "", 0, 22,
           "The compression level; higher levels give smaller bodies.");
  f.number("maxMessageSize", &config::max_message_size, "bytes", 1, 1'073'741'824,
           "A larger body is refused before it is sent.");
  f.number("batchBytesMax", &config::batch_bytes_max, "bytes", 1, int32_max,
           "Maximum size of a batch of messages for one queue.");
  f.number("backPressureForAsyncSendNum", &config::back_pressure_for_async_send_num, "", 1,
           int32_max, "Maximum number of messages in flight; beyond it, a send waits or fails.");
  f.number("backPressureForAsyncSendSize", &config::back_pressure_for_async_send_size, "bytes", 1,
           tib, "Maximum number of bytes in flight; beyond it, a send waits or fails.");
  f.flag("blockWhenFull", &config::block_when_full,
         "A send waits instead of failing at these limits and at a rate quota. An async send also "
         "waits for a busy broker.");
}

void add_consumer_role(field_builder<consumer_config>& f) {
  using config = consumer_config;
  f.text("consumerGroup", &config::consumer_group,
         "The consumer's group. It must be set: DEFAULT_CONSUMER is refused.");
  f.choice("messageModel", &config::model, {"CLUSTERING", "BROADCASTING"},
           "CLUSTERING: a message goes to one consumer of the group; BROADCASTING: to each.");
  f.choice("consumeFromWhere", &config::from,
           {"CONSUME_FROM_GROUP_START", "CONSUME_FROM_FIRST_OFFSET", "CONSUME_FROM_TIMESTAMP",
            "CONSUME_FROM_LAST_OFFSET"},
           "Where a group without committed offsets starts. CONSUME_FROM_GROUP_START skips nothing "
           "that was sent after the group was created or first joined.");
  f.number("consumeTimestampMs", &config::consume_timestamp, "ms", 0, INT64_MAX,
           "CONSUME_FROM_TIMESTAMP: the start time, since 1970 in UTC; 0: half an hour before the "
           "consumer starts.");
  f.flag("orderly", &config::orderly, "Consume one message of a queue at a time, in order.");
  f.text("offsetStoreDir", &config::offset_store_dir,
         "BROADCASTING: where offsets are kept; empty: ~/.cafmq_offsets.");
  f.flag("autoCommit", &config::auto_commit,
         "Pull consumers: offsets are committed automatically.");
}

void add_consumer_flow(field_builder<consumer_config>& f) {
  using config = consumer_config;
  f.number("consumeThreadNums", &config::consume_thread_nums, "", 1, 1'024,
           "Threads that run the listener.");
  f.number("consumeMessageBatchMaxSize", &config::consume_message_batch_max_size, "", 1, 1'024,
           "Maximum number of messages in one call of the listener.");
  f.number("pullBatchSize", &config::pull_batch_size, "", 1, pull_count_limit,
           "Maximum number of messages per pull.");
  f.number("pullBatchBytes", &config::pull_batch_bytes, "bytes", 1, pull_bytes_limit,
           "Maximum number of bytes per pull; a larger message is returned alone.");
  f.number("pullSuspend", &config::pull_suspend, "ms", 0, day_ms,
           "How long the broker may hold a pull without messages.");
  f.number(
    "pullTimeout", &config::pull_timeout, "ms", 1, day_ms,
    "A pull without a response is retried after this time; it must be longer than pullSuspend.");
  f.number("pullThresholdForQueue", &config::pull_threshold_for_queue, "", 1, int32_max,
           "Pulling pauses for a queue with more unconsumed messages in memory.");
  f.mebibytes("pullThresholdSizeForQueue", &config::pull_threshold_size_for_queue, 1, 1'024,
              "Pulling pauses for a queue with more unconsumed bytes in memory.");
  f.number(
    "consumeConcurrentlyMaxSpan", &config::consume_concurrently_max_span, "", 1, int32_max,
    "Pulling pauses for a queue whose oldest unconsumed message is further behind the newest one.");
  f.number("pullThresholdSizeTotal", &config::pull_threshold_size_total, "bytes", 1, tib,
           "Pulling pauses while all queues together have more unconsumed bytes in memory.");
  f.number("persistConsumerOffsetInterval", &config::persist_consumer_offset_interval, "ms", 1,
           day_ms, "How often offsets are committed.");
  f.number("lockInterval", &config::lock_interval, "ms", 1, day_ms,
           "How often an orderly consumer renews its queue locks.");
  f.number(
    "lockExpiry", &config::lock_expiry, "ms", 1, day_ms,
    "A lock that is not renewed within this time expires; it must be longer than lockInterval.");
  f.minutes("consumeTimeout", &config::consume_timeout, 1, 365 * 1'440,
            "A listener call that takes longer counts as failed, and the message is redelivered. "
            "Orderly consumers wait for it.");
  f.number("maxReconsumeTimes", &config::max_reconsume_times, "", -1, int32_max,
           "Number of retries before a failed message becomes a dead letter. With -1 the group's "
           "setting applies (16), and orderly and broadcasting consumers retry forever.");
  f.number("localRetryBackoff", &config::local_retry_backoff, "ms", 1, day_ms,
           "Initial delay before the client retries a failed message that its broker did not "
           "accept for retry; doubled each time.");
  f.number("localRetryBackoffMax", &config::local_retry_backoff_max, "ms", 1, day_ms,
           "The maximum of that delay.");
  f.number("suspendCurrentQueueTime", &config::suspend_current_queue_time, "ms", 1, day_ms,
           "How long an orderly queue waits after its listener failed.");
  f.number("awaitTermination", &config::await_termination, "ms", 0, day_ms,
           "How long a shutdown waits for running listeners.");
}

} // namespace

void add_client_fields(std::vector<config_field>& table) {
  field_builder<client_config> shared{table, "client",
                                      [](settings& s) -> client_config& { return s.client; }};
  add_shared(shared);
  field_builder<producer_config> producer{
    table, "client", [](settings& s) -> producer_config& { return s.producer; }};
  add_producer(producer);
  field_builder<consumer_config> consumer{
    table, "client", [](settings& s) -> consumer_config& { return s.consumer; }};
  add_consumer_role(consumer);
  add_consumer_flow(consumer);
}

} // namespace cafmq::detail
