#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "actors/gateway/broker_relay_actor.hpp"
#include "actors/gateway/grpc/client_handles.hpp"
#include "actors/gateway/grpc/grpc_session_actor.hpp"
#include "actors/gateway/grpc/http2_transport.hpp"
#include "actors/gateway/grpc/lite_translation.hpp"
#include "actors/gateway/grpc/on_stack.hpp"
#include "actors/gateway/grpc/wire_values.hpp"
#include "actors/gateway/send_admission.hpp"
#include "actors/rules/renewals.hpp"
#include "messages/name_server.hpp"
#include "messages/name_server_readiness.hpp"

namespace cafmq::gateway::grpc {

// Reminders to itself.
struct output_due {};
struct upkeep_due {};   ///< renewals, routes and silent clients
struct receives_due {}; ///< a stop waits no longer for the brokers
struct settings_due {
  stream_id telemetry = 0;
  std::chrono::milliseconds pause{}; ///< that it has waited
};

// A balancer may spread the calls of a client over connections. The session that has authenticated
// it first owns its state, and the others forward the calls that need it. Stream ids are theirs.
struct forwarded_call {
  std::shared_ptr<const call_event> request;
  std::shared_ptr<memory_lease> memory; ///< it counts for the connection that it came by
};
struct forwarded_output {
  stream_id stream = 0;
  std::string message{};
  std::optional<call_status> end{}; ///< then `message` is the reason
};
struct forwarded_cancel {
  stream_id stream = 0;
};
/// The producer has stored a half message, so it must get the checks of that topic.
struct forwarded_half {
  std::shared_ptr<const caller> from;
  principal user;
  topic_name topic;
};
struct forwarder_closed {
  bool is_broken = false; ///< its last responses may be lost
};

} // namespace cafmq::gateway::grpc

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::output_due)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::upkeep_due)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::receives_due)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::settings_due)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::forwarded_call)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::forwarded_output)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::forwarded_cancel)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::forwarded_half)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::forwarder_closed)

namespace cafmq::gateway::grpc {

using time_point = std::chrono::steady_clock::time_point;

inline constexpr std::chrono::seconds upkeep_interval{5};

using session_inbox =
  extended_handle<client_session, void(output_due), void(upkeep_due), void(relay_due),
                  void(topic_route_changed), void(check_transactions), void(queue_assignment),
                  void(member_replaced), void(commit_wanted), void(take_reply),
                  void(forwarded_call), void(forwarded_output), void(forwarded_cancel),
                  void(forwarded_half), void(forwarder_closed), void(settings_due),
                  void(receives_due), void(readiness_changed)>;

struct session_state;
using pointer = session_inbox::stateful_pointer<session_state>;

/// Where the response to a request goes, and who sent it. Stream 0: the session acts by itself.
/// Below 0: another session has forwarded it.
struct call {
  stream_id stream = 0;
  std::shared_ptr<const caller> from;
  time_point deadline;                         ///< a little before the client's own
  std::shared_ptr<memory_lease> memory{};      ///< for what is made of the request
  std::shared_ptr<const call_event> request{}; ///< null: it is never forwarded
};

/// A client in one role: as a consumer of a group or, without a group, as a producer.
struct member_key {
  std::string user;
  client_id client;
  group_name group;

  bool is_producer() const { return group.value.empty(); }
  auto operator<=>(const member_key&) const = default; // NOLINT(modernize-use-nullptr)
};

inline member_key key_of(const call& to, const group_name& group) {
  return {to.from->user, to.from->client, group};
}

/// As in `join_producer_group`.
inline std::string application_of(const caller& from) {
  return "grpc/" + from.language + "/" + from.user;
}

/// A message that stays invisible while its push consumer lives.
struct renewal {
  pop_receipt receipt;
  time_point received;
  time_point renewed;
  std::uint32_t attempt = 0;    ///< of the receive that got it
  caf::actor_id connection = 0; ///< likewise
  std::uint64_t serial = 0;     ///< when it was written, as `session_state::serial`
  bool is_single = false;       ///< as in popped_messages
};
using renewal_key = std::tuple<topic_name, broker_name, queue_id, queue_offset>;

struct member {
  std::shared_ptr<const caller> from;
  time_point heard;
  principal user;                      ///< as a broker has authenticated `from`
  std::set<caf::actor_id> connections; ///< the open ones that it has used, by their sessions
  stream_id telemetry = 0;
  std::shared_ptr<const caller> telemetry_from;
  std::uint64_t settings_serial = 0;
  /// Of the last receive at each broker. The SDKs ask again when they have the previous response.
  std::map<std::pair<topic_name, broker_name>, std::uint64_t> receive_serials;
  bool is_joining = false;     ///< for a heartbeat
  std::size_t bytes = 0;       ///< its share of `session_state::member_bytes`
  std::set<topic_name> joined; ///< of a producer: the topics whose checks it may get
  /// Where another connection has taken its client id.
  std::set<std::pair<broker_name, group_name>> replaced;
  std::map<topic_name, subscription> topics; ///< of a producer: only the names count
  std::optional<group_settings> group;       ///< as a broker has reported them last
  std::int32_t body_bytes_max = draft_limits{}.body_bytes_max;
  std::map<renewal_key, renewal> renewals;
  /// The processes at which it has no ordered messages but those of `renewals`.
  std::map<std::pair<topic_name, broker_name>, caf::actor_addr> reclaimed;
  pb::ClientType type = pb::CLIENT_TYPE_UNSPECIFIED; ///< as its settings say
  std::optional<std::chrono::milliseconds> polling;  ///< likewise
  client_software software;                          ///< likewise
  lite_topic_set lite_topics;
  std::uint32_t broker_turn = 0;
  std::map<broker_name, time_point> retries_due; ///< when to look at the retry topic again
  std::map<broker_name, time_point> retries_expected_until;
};

/// A call that the owner of its client serves.
struct outgoing_call {
  session_inbox owner;
  std::shared_ptr<const call_event> request; ///< null once the response has begun
  bool is_telemetry = false;
};

/// A call of another session's connection.
struct incoming_call {
  session_inbox forwarder;
  stream_id stream = 0;
  std::size_t written_bytes = 0; ///< since the last upkeep
};

/// As in a HealthCheckResponse.
enum class health_status : std::uint8_t { none, serving, not_serving, unknown_service };

struct health_call {
  bool is_watch = false;
  bool is_known = false; ///< its service
  health_status reported = health_status::none;
};

/// The inside of a session. grpc_session_actor.cpp has calls and routes, session_streams_actor.cpp
/// output and forwarding, and the other session_*_actor.cpp files what their names say.
struct session_state {
  static inline const char* name = "grpc_session";

  std::optional<session_parts> parts;
  std::optional<broker_relay> relay;
  http2_transport transport;
  caller_cache callers;
  std::map<stream_id, std::size_t> open_calls; ///< with the bytes of their requests
  std::size_t open_bytes = 0;                  ///< their sum
  std::size_t unsettled_bytes = 0;             ///< of input, as the connection counts it
  bool is_output_due = false;
  bool is_stopping = false;
  bool has_ended_pops = false;                   ///< the server stops, so no pop begins
  bool has_client_calls = false;                 ///< others than health checks
  std::optional<std::string> obstacle;           ///< of the name server; nullopt: not known yet
  std::set<stream_id> receives;                  ///< that are open
  std::map<stream_id, health_call> health_calls; ///< likewise
  std::map<member_key, member> members;
  std::size_t member_bytes = 0;
  std::size_t kept_bytes = 0; ///< of renewals and lite topics, at the last upkeep
  memory_lease memory;
  std::size_t open_settings = 0;
  std::uint64_t serial = 0; ///< orders settings, receives and deliveries
  bool is_closed = false;   ///< its own connection
  std::map<stream_id, outgoing_call> outgoing;
  std::set<caf::actor_addr> owners; ///< that it has forwarded to; all are monitored
  std::map<stream_id, incoming_call> incoming;
  std::map<std::pair<caf::actor_id, stream_id>, stream_id> incoming_ids;
  stream_id last_incoming = 0;
  std::optional<std::uint32_t> send_turn;
  send_admission admission;
  std::uint32_t broker_turn = 0;
  std::uint32_t upkeeps = 0;
};

void serve(pointer self, call_event event, std::shared_ptr<memory_lease> memory = nullptr);
bool is_telemetry(const call_headers& headers);
bool is_receive(const call_headers& headers);

// Streams.
void send_soon(pointer self);
void send_output(pointer self);
bool is_open(pointer self, stream_id stream);
/// What the client of this call has not read yet, as far as this session knows.
std::size_t unsent_bytes(pointer self, stream_id stream);
/// The session whose connection carries the call; 0: that has closed.
caf::actor_id connection_of(pointer self, stream_id stream);
/// The client will read no more of this call.
void cancel(pointer self, stream_id stream);
/// False: the connection is evicted, and the session has ended.
bool count_memory(pointer self);
void close_connection(pointer self);
void end_if_unused(pointer self);
void end_session(pointer self);
/// Adds a message to a call that stays open.
void write_to(pointer self, stream_id stream, const google::protobuf::MessageLite& message);
void finish(pointer self, stream_id stream, call_status status = call_status::ok,
            std::string_view reason = {});
void respond(pointer self, const call& to, const google::protobuf::MessageLite& response);
/// A response that has only its status.
void respond(pointer self, const call& to, const verdict& status);

/// A request for this broker or, without a name, for any of the topic. Its error is the response.
relay_request request_for(pointer self, const call& to, topic_name topic, replica_use use,
                          broker_name broker = {});

// Health.
bool is_health_call(const call_headers& headers);
void take_health_call(pointer self, const call_event& event);
void take_readiness(pointer self, const readiness_changed& notification);
void begin_stopping(pointer self);
/// Fails all calls and closes the connection. Pre: the name server is not ready.
void release_client(pointer self);

// Forwarding.
client_identity identity_of(pointer self, const std::string& user, const client_id& client);
/// True: another session owns the client, and gets the call.
bool forward_to_owner(pointer self, const call& to);
/// Null: this session owns the client from now on. It trusts the user of the call, so
/// authentication comes first.
session_inbox claim_client(pointer self, const call& to);
void forward(pointer self, const call& to, const session_inbox& owner);
void take_forwarded(pointer self, const forwarded_call& what);
void take_forwarded(pointer self, const forwarded_output& what);
void take_forwarded(pointer self, const forwarded_cancel& what);
void take_owner_down(pointer self, const caf::actor_addr& owner);

// Brokers.
using broker_step = std::function<void(const relay_attempt&, const on_error& done)>;
/// Runs `step` at each broker of the topics; at masters once for each topic. A broker that is down
/// must not hold up the client, so `done` is called at the first success; without one it gets the
/// first error.
void at_all_brokers(pointer self, const call& to, replica_use use,
                    const std::vector<topic_name>& topics, const broker_step& step,
                    const on_error& done);
using permission_check = std::function<caf::error(const relay_attempt&)>;
/// Lets a broker of these topics, or without one any broker, authenticate the caller for `check`.
/// A call changes nothing in its session before that.
void when_permitted(pointer self, const call& to, std::vector<topic_name> topics,
                    const permission_check& check, const on_reply<principal>& done,
                    const on_error& failed);

template <class Operation>
permission_check may_request(Operation operation) {
  return
    [wanted = std::make_shared<const Operation>(std::move(operation))](
      const relay_attempt& attempt) { return attempt.port().authorize(attempt.who(), *wanted); };
}

// Members.
/// Null: it has left.
member* find_member(pointer self, const member_key& key);
void take_telemetry(pointer self, const call& to, pb::TelemetryCommand& command);
void repeat_settings(pointer self, settings_due due);
void take_heartbeat(pointer self, const call& to);
void take_farewell(pointer self, const call& to);
/// Makes the client a member with this topic, unless it is one. Then calls `done`, unless the call
/// is forwarded.
void ensure_member(pointer self, const call& to, const group_name& group, const subscription& topic,
                   const on_error& done);
/// The same for a producer whose send has succeeded.
void ensure_producer(pointer self, const call& to, const principal& user, const topic_name& topic,
                     bool is_half);
/// A permitted call shows that the member lives.
void note_call(pointer self, member& who, const call& to, const principal& user);
void forget_connection(pointer self, caf::actor_id connection, bool is_broken);
void forget_telemetry(member& who);
/// The route has changed, so its brokers may not know the members.
void join_again(pointer self, const topic_name& topic);
void forget_silent_members(pointer self);
void note_replacement(pointer self, const member_replaced& notification);
/// For what the session does in the name of a member.
call own_call(pointer self, const member& who);

// Producers.
void take_send(pointer self, const call& to, pb::SendMessageRequest& request);
void take_decision(pointer self, const call& to, pb::EndTransactionRequest& request);
void take_recall(pointer self, const call& to, pb::RecallMessageRequest& request);
/// A broker asks how transactions have ended.
void pass_check(pointer self, const check_transactions& check);

// Consumers.
/// In front of the receipt handle of a message from the group's retry topic.
inline constexpr std::string_view retry_handle_prefix = "retry ";

inline renewal_key key_of(const broker_name& broker, const pop_receipt& receipt) {
  return {receipt.queue.topic, broker, receipt.queue.id, receipt.offset};
}

void take_receive(pointer self, const call& to, pb::ReceiveMessageRequest& request);
void take_ack(pointer self, const call& to, pb::AckMessageRequest& request);
void take_change(pointer self, const call& to, pb::ChangeInvisibleDurationRequest& request);
void take_dead_letter(pointer self, const call& to,
                      pb::ForwardMessageToDeadLetterQueueRequest& request);
/// Settles messages that the client has not got, or will not settle. Nobody waits for the result.
void give_back(pointer self, const call& from, const broker_name& broker, settle_popped messages);
/// Answers the waiting receives with no message.
void end_receives(pointer self);
void renew_messages(pointer self, const member_key& key, member& known);
/// The messages of a member that has gone come again soon.
void release_messages(pointer self, const member_key& key, const member& gone);

// Lite consumers.
bool is_lite_consumer(const member& who);
void take_lite_sync(pointer self, const call& to, pb::SyncLiteSubscriptionRequest& request);
/// It gives the broker the member's set if that lacks it, and tells the member what it has lost.
void pop_lite_topics(pointer self, const member_key& key, const relay_attempt& attempt,
                     const pop_messages& wanted, const on_reply<popped_messages>& done);

} // namespace cafmq::gateway::grpc
