#include "config/field_builder.hpp"

namespace cafmq::detail {

namespace {

void add_broker_names(field_builder<broker_config>& f) {
  using config = broker_config;
  f.text("brokerClusterName", &config::broker_cluster_name, "The cluster of this broker.");
  f.text("brokerName", &config::broker_name,
         "The broker's name. A master and its slaves share one name; every other master needs a "
         "different one.");
  f.number("brokerId", &config::broker_id, "", 0, int32_max,
           "0 for the master, above 0 for its slaves. With controllerAddr, each replica of a "
           "brokerName has its own id from 1 up, regardless of its role.");
  f.text("machineName", &config::machine_name,
         "The machine that the broker runs on, for controller.balanceMasters. Empty: the host of "
         "its address. Set it where brokers of one machine have different addresses.");
  f.text("zoneName", &config::zone_name,
         "The broker's zone. A RocketMQ client in zone mode is routed to the masters of its zone.");
  f.text("brokerIP1", &config::broker_ip1,
         "The IPv4 address that clients connect to. It is also part of message ids.");
  f.text("brokerIP2", &config::broker_ip2,
         "The host name or IP address at which other nodes reach listenPort. Empty: the host for "
         "clients, as configured at the start.");
  f.text("advertisedHost", &config::advertised_host,
         "What clients connect to instead of brokerIP1: a host name, or an IPv6 address in "
         "brackets. Add :port if that differs from listenPort. A change at run time applies only "
         "to clients. Message ids still hold brokerIP1.");
  f.number("listenPort", &config::listen_port, "", 0, 65'535,
           "The port to listen on; 0 picks a free one.");
  f.text("bindAddress", &config::bind_address,
         "The address to listen on. Other machines are served only with users, required client "
         "certificates, node.trustedAddresses or node.trustedNetwork.");
  f.number("vipListenPort", &config::vip_listen_port, "", 0, 65'535,
           "A second port, used by older RocketMQ clients. It is opened if it is free and equals "
           "listenPort minus 2, as they expect; 0 turns it off.");
  f.addresses("namesrvAddr", &config::namesrv_addr,
              "The broker registers with all of these name servers. Empty: the one in this node.");
  f.number("registerNameServerPeriod", &config::register_name_server_period, "ms", 1, day_ms,
           "How often the broker registers again; changed topics are registered at once.");
}

void add_broker_behavior(field_builder<broker_config>& f) {
  using config = broker_config;
  f.number("brokerPermission", &config::broker_permission, "", 0, 7,
           "2 permits sending, 4 permits consuming, 6 both.");
  f.flag("autoCreateTopicEnable", &config::auto_create_topic_enable,
         "Sending to an unknown topic creates it.");
  f.flag("autoCreateSubscriptionGroup", &config::auto_create_subscription_group,
         "A consumer group is created when its first consumer joins.");
  f.number("defaultTopicQueueNums", &config::default_topic_queue_nums, "", 1, 65'536,
           "Number of queues of an automatically created topic.");
  f.number("channelExpiredTimeout", &config::channel_expired_timeout, "ms", 1, day_ms,
           "A client that is silent for this time is removed from its groups. A client whose "
           "process exits is removed at once. It must exceed the clients' heartbeat interval, "
           "which is 30 s by default.");
  f.number("scanNotActiveChannelInterval", &config::scan_not_active_channel_interval, "ms", 1,
           day_ms, "How often the broker looks for silent clients.");
  f.number("flushConsumerOffsetInterval", &config::flush_consumer_offset_interval, "ms", 1, day_ms,
           "How often committed offsets are written to disk.");
  f.number("rebalanceLockMaxLiveTime", &config::rebalance_lock_max_live_time, "ms", 1, day_ms,
           "The lock of an orderly queue expires if it is not renewed within this time.");
  f.number("queueReleaseTimeout", &config::queue_release_timeout, "ms", 1, day_ms,
           "A consumer that does not release a revoked queue within this time loses it.");
  f.number("longPollingMax", &config::long_polling_max, "ms", 1, day_ms,
           "Maximum time that a pull may wait for messages.");
  f.flag("longPollingEnable", &config::long_polling_enable,
         "A pull waits until messages arrive. When off, it returns at once.");
  f.number("slowRequestMs", &config::slow_request, "ms", 0, day_ms,
           "Sends that take longer than this, and pulls that wait longer for the disk, are logged, "
           "at most one every few seconds. 0 turns this off.");
  f.number("pullRequestsWaitingMax", &config::pull_requests_waiting_max, "", 1, int32_max,
           "Maximum number of pulls waiting on one queue; further ones are refused (system busy).");
  f.number("groupMembersMax", &config::group_members_max, "", 1, int32_max,
           "Maximum number of consumers in one group; further ones are refused (system busy).");
  f.number(
    "queueActorsMax", &config::queue_actors_max, "", 1, int32_max,
    "Maximum number of queues that are read on the broker; reads of further ones are refused "
    "(system busy).");
}

void add_draining(field_builder<broker_config>& f) {
  using config = broker_config;
  f.text("drainTo", &config::drain_to,
         "Set by cafmq cluster drain: the broker that takes over timers, retries and dead letters. "
         "Empty: this broker is not being drained.");
  f.number("drainGracePeriod", &config::drain_grace_period, "ms", 0, day_ms,
           "How long a draining broker still accepts sends after it has left the write routes. It "
           "must exceed the route poll interval of RocketMQ's clients.");
  f.text(
    "retiredBrokers", &config::retired_brokers,
    "Broker names, separated by commas, that were removed without a complete drain. While they "
    "are not registered, their message groups go to other brokers.");
}

void add_cluster_sync(field_builder<broker_config>& f) {
  using config = broker_config;
  f.number("clusterSyncInterval", &config::cluster_sync_interval, "ms", 0, day_ms,
           "How often a master compares topics, groups and settings with the other brokers, and "
           "applies the cluster-wide changes that it has missed. 0 turns this off.");
  f.text("clusterSettings", &config::cluster_settings,
         "Set by cafmq config set: the changes that were made for all brokers, with their times.");
}

void add_quotas(field_builder<broker_config>& f) {
  using config = broker_config;
  f.text("topicMessageQuota", &config::topic_message_quota,
         "Maximum messages per second that this broker accepts for a topic, as NAME:RATE joined by "
         "';'. The name * applies to every other topic, and the rate 0 sets no limit.");
  f.text("topicByteQuota", &config::topic_byte_quota, "Likewise, in bytes per second.");
  f.text("userMessageQuota", &config::user_message_quota,
         "With authentication: maximum messages per second that this broker accepts from a user, "
         "written like topicMessageQuota.");
  f.text("userByteQuota", &config::user_byte_quota, "Likewise, in bytes per second.");
}

void add_consuming(field_builder<broker_config>& f) {
  using config = broker_config;
  f.number("maxTransferCountOnMessageInMemory", &config::max_transfer_count_on_message_in_memory,
           "", 0, int32_max,
           "Maximum number of messages in a pull response to a RocketMQ client; 0 sets no limit. "
           "In a broker.conf the default is 32.");
  f.choice("defaultMessageRequestMode", &config::default_message_request_mode, {"PULL", "POP"},
           "How RocketMQ 5 consumers with clientRebalance=false consume, unless mqadmin "
           "setConsumeMode has set it.");
  f.number(
    "defaultPopShareQueueNum", &config::default_pop_share_queue_num, "", -1, int32_max,
    "Such a consumer also pops the queues of this many other consumers; 0 or -1 means all queues.");
  f.flag("priorityOrderAsc", &config::priority_order_asc,
         "In a priority topic, the highest number is popped first. When off, 0 is.");
  f.number("popFromRetryProbabilityForPriority", &config::pop_from_retry_probability_for_priority,
           "", 0, 100,
           "The percentage of pops from a priority topic that take a queue's retries before new "
           "messages.");
}

void add_access(field_builder<broker_config>& f) {
  using config = broker_config;
  f.flag(
    "aclEnable", &config::acl_enable,
    "Turns on both authenticationEnabled and authorizationEnabled, regardless of their values.");
  f.flag("authenticationEnabled", &config::authentication_enabled,
         "Remoting clients must sign their requests as a user. Without authorizationEnabled, each "
         "user may do everything except manage super users.");
  f.flag("authorizationEnabled", &config::authorization_enabled,
         "Users may do only what their policies allow. It turns on authentication, too.");
  f.text("plainAclFile", &config::plain_acl_file,
         "With authentication: RocketMQ 4's user file, which must exist. It is reloaded when it "
         "changes. Empty: config/plain_acl.yml in the store's directory, if there is one.");
  f.text("initAuthenticationUser", &config::init_authentication_user,
         "With authentication: name:password of the first super user. It has no effect once the "
         "cluster has stored users.");
}

void add_transactions(field_builder<broker_config>& f) {
  using config = broker_config;
  f.number("transactionTimeOut", &config::transaction_timeout, "ms", 1, day_ms,
           "When a transaction has been open for this time, the broker sends a transaction check "
           "to a producer of its group.");
  f.number("transactionCheckInterval", &config::transaction_check_interval, "ms", 1, day_ms,
           "Interval between checks of a transaction.");
  f.number("transactionCheckMax", &config::transaction_check_max, "", 1, int32_max,
           "After this many checks, the broker parks the message for an operator to resolve.");
  f.flag("rejectTransactionMessage", &config::reject_transaction_message,
         "The broker rejects transactional messages.");
}

void add_replication(field_builder<broker_config>& f) {
  using config = broker_config;
  f.choice("brokerRole", &config::broker_role, {"ASYNC_MASTER", "SYNC_MASTER", "SLAVE"},
           "ASYNC_MASTER acknowledges a send when it has stored the message, so a failover can "
           "lose it. SYNC_MASTER waits for minInSyncReplicas replicas. SLAVE replicates the master "
           "of the same brokerName. With controllerAddr, the default is SYNC_MASTER.",
           &config::role);
  f.addresses("controllerAddr", &config::controller_addr,
              "The controllers, which elect the master. Empty: the broker with brokerId 0 is the "
              "master, and there is no automatic failover.");
  f.flag("asyncLearner", &config::async_learner,
         "This replica copies confirmed records and the users. It is never waited for, never "
         "elected, and serves no client. With two sites it is the role before the first move.");
  f.text("siteName", &config::site_name,
         "With two sites: the name of this broker's site, as cafmq site promote takes it.");
  f.addresses("otherSiteNamesrvAddr", &config::other_site_namesrv_addr,
              "With two sites: the name servers of the other one. Set it in both sites.");
  f.flag("awaitOtherSite", &config::awaits_other_site,
         "With two sites: while all stores of this broker name in this site are empty, it gets no "
         "master until a replica in the other site has reported. A site that has lost its disks "
         "then never starts as a new cluster.");
  f.flag("enableSlaveActingMaster", &config::enable_slave_acting_master,
         "While the master is down, this slave serves consumers.");
  f.flag("lockInStrictMode", &config::lock_in_strict_mode,
         "An acting slave grants no locks, ordered pops, start positions or first pops, because "
         "its master may only be partitioned. Consumers that need them wait for the master. With "
         "false, two consumers can lock one queue during a partition.");
  f.flag("slaveReadEnable", &config::slave_read_enable,
         "Consumers that are far behind read from a slave, which reduces the load on the master's "
         "disk.");
  f.number("whichBrokerWhenConsumeSlowly", &config::which_broker_when_consume_slowly, "", 0,
           int32_max, "slaveReadEnable: the brokerId of the slave that they read from.");
  f.number("accessMessageInMemoryMaxRatio", &config::access_message_in_memory_max_ratio, "percent",
           0, 100,
           "slaveReadEnable: a consumer is far behind when the log between it and the newest "
           "message exceeds this share of the RAM.");
  f.number("minInSyncReplicas", &config::min_in_sync_replicas, "replicas", 0, 16,
           "SYNC_MASTER: SEND_OK requires this many replicas, the master included. With fewer in "
           "sync, sends are refused. 0: a majority of the replicas, and at least two.");
  f.flag("allAckInSyncStateSet", &config::all_ack_in_sync_state_set,
         "SYNC_MASTER with controllers: SEND_OK waits for all in-sync replicas, not only for "
         "minInSyncReplicas of them. One slow slave then delays every send.");
  f.number("slaveTimeout", &config::slave_timeout, "ms", 1, day_ms,
           "SYNC_MASTER: a send whose replication takes longer returns FLUSH_SLAVE_TIMEOUT.");
  f.number("haSlaveFallbehindMax", &config::ha_slave_fallbehind_max, "bytes", 1, tib,
           "SYNC_MASTER: sends do not wait for a slave that is further behind; without another "
           "slave they return SLAVE_NOT_AVAILABLE.");
  f.number("haHousekeepingInterval", &config::ha_housekeeping_interval, "ms", 1, day_ms,
           "A master or slave that is silent for this time counts as lost. If its process exits, "
           "it is lost at once.");
  f.number("haSendHeartbeatInterval", &config::ha_send_heartbeat_interval, "ms", 1, day_ms,
           "Maximum interval between a master's responses to a slave, even when there is nothing "
           "to replicate.");
  f.number("haTransferBatchSize", &config::ha_transfer_batch_size, "bytes", 1'024, int32_max,
           "Maximum number of bytes that a slave fetches with one request.");
  f.number("haFetchesInFlight", &config::ha_fetches_in_flight, "", 1, ha_fetches_in_flight_max,
           "Number of fetches that a slave keeps in flight. With more than one, the master sends "
           "while the slave writes.");
  f.number("haMaxTimeSlaveNotCatchup", &config::ha_max_time_slave_not_catchup, "ms", 1, day_ms,
           "With controllers: a slave that lags for this time leaves the in-sync replicas, and "
           "cannot become the master until it has caught up.");
}

} // namespace

void add_broker_fields(std::vector<config_field>& table) {
  field_builder<broker_config> f{table, "broker",
                                 [](settings& s) -> broker_config& { return s.broker; }};
  add_broker_names(f);
  add_broker_behavior(f);
  add_consuming(f);
  add_access(f);
  add_transactions(f);
  add_replication(f);
  add_draining(f);
  add_quotas(f);
  add_cluster_sync(f);
}

} // namespace cafmq::detail
