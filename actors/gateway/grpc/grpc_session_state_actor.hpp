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
#include "actors/gateway/grpc/wire_values.hpp"
#include "messages/choosing_members.hpp"

namespace cafmq::gateway::grpc {

// Reminders to itself.
struct output_due {};
struct upkeep_due {}; ///< renewals, routes and silent clients

} // namespace cafmq::gateway::grpc

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::output_due)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::grpc::upkeep_due)

namespace cafmq::gateway::grpc {

using time_point = std::chrono::steady_clock::time_point;

inline constexpr std::chrono::seconds upkeep_interval{5};

using session_inbox =
  extended_handle<client_session, void(output_due), void(upkeep_due), void(relay_due),
                  void(topic_route_changed), void(check_transactions), void(queue_assignment),
                  void(member_replaced), void(commit_wanted), void(take_reply)>;

struct session_state;
using pointer = session_inbox::stateful_pointer<session_state>;

/// Where the response to a request goes, and who sent it. Stream 0: the session acts by itself.
struct call {
  stream_id stream = 0;
  client_id client;
  std::shared_ptr<const caller> from;
  time_point deadline; ///< a little before the client's own
};

/// A client in one role: as a consumer of a group or, without a group, as a producer.
using member_key = std::pair<client_id, group_name>;

/// A message that stays invisible while its push consumer lives.
struct renewal {
  pop_receipt receipt;
  time_point received;
  time_point renewed;
  std::uint32_t attempt = 0; ///< of the receive that got it
};
using renewal_key = std::tuple<topic_name, broker_name, queue_id, queue_offset>;

struct member {
  std::shared_ptr<const caller> from;
  time_point heard;
  stream_id telemetry = 0;
  std::map<topic_name, subscription> topics; ///< of a producer: only the names count
  std::optional<group_settings> group;       ///< as a broker has reported them last
  std::int32_t body_bytes_max = draft_limits{}.body_bytes_max;
  std::map<renewal_key, renewal> renewals;
  pb::ClientType type = pb::CLIENT_TYPE_UNSPECIFIED; ///< as its settings say
  lite_topic_set lite_topics;
  std::uint32_t broker_turn = 0;
  std::map<broker_name, time_point> retries_due; ///< when to look at the retry topic again
};

/// The inside of a session. grpc_session_actor.cpp has calls and routes, session_members_actor.cpp
/// settings and group membership, session_sends_actor.cpp what producers do,
/// session_receives_actor.cpp what consumers do, and session_lite_actor.cpp lite subscriptions.
struct session_state {
  static inline const char* name = "grpc_session";

  std::optional<session_parts> parts;
  std::optional<broker_relay> relay;
  http2_transport transport;
  std::map<stream_id, std::size_t> open_calls; ///< with the bytes of their requests
  std::size_t open_bytes = 0;                  ///< their sum
  std::size_t unsettled_bytes = 0;             ///< of input, as the connection counts it
  bool is_output_due = false;
  bool is_stopping = false;
  std::set<stream_id> receives;       ///< that are open
  std::set<stream_id> health_watches; ///< likewise
  std::map<member_key, member> members;
  std::uint32_t send_turn = 0;
  std::uint32_t broker_turn = 0;
  std::uint32_t check_turn = 0;
  std::uint32_t upkeeps = 0;
};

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

// Members.
/// Null: it has left.
member* find_member(pointer self, const member_key& key);
void take_telemetry(pointer self, const call& to, pb::TelemetryCommand& command);
void take_heartbeat(pointer self, const call& to);
void take_farewell(pointer self, const call& to);
/// Makes the client a member with this topic, unless it is one. Then calls `done`.
void ensure_member(pointer self, const call& to, const group_name& group, const subscription& topic,
                   const on_error& done);
/// The route has changed, so its brokers may not know the members.
void join_again(pointer self, const topic_name& topic);
void forget_silent_members(pointer self);
/// For what the session does in the name of a member.
call own_call(pointer self, const member_key& key, const member& who);

// Producers.
void take_send(pointer self, const call& to, pb::SendMessageRequest& request);
void take_decision(pointer self, const call& to, pb::EndTransactionRequest& request);
void take_recall(pointer self, const call& to, pb::RecallMessageRequest& request);
/// A broker asks how transactions have ended.
void pass_check(pointer self, const check_transactions& check);

// Consumers.
void take_receive(pointer self, const call& to, pb::ReceiveMessageRequest& request);
void take_ack(pointer self, const call& to, pb::AckMessageRequest& request);
void take_change(pointer self, const call& to, pb::ChangeInvisibleDurationRequest& request);
void take_dead_letter(pointer self, const call& to,
                      pb::ForwardMessageToDeadLetterQueueRequest& request);
/// Settles messages that the client has not got, or will not settle. Nobody waits for the result.
void give_back(pointer self, const call& from, const broker_name& broker, settle_popped messages);
/// Answers the waiting receives with no message.
void end_receives(pointer self);
void renew_messages(pointer self);
/// The messages of a member that has gone come again soon.
void release_messages(pointer self, const member_key& key, const member& gone);

// Lite consumers.
bool is_lite_consumer(const member& who);
void take_lite_sync(pointer self, const call& to, pb::SyncLiteSubscriptionRequest& request);
/// It gives the broker the member's set if that lacks it, and tells the member what it has lost.
void pop_lite_topics(pointer self, const relay_attempt& attempt, const pop_messages& wanted,
                     const on_reply<popped_messages>& done);

} // namespace cafmq::gateway::grpc
