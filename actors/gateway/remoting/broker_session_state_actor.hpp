#pragma once

#include <algorithm>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "actors/gateway/client_queues.hpp"
#include "actors/gateway/doubted_sends.hpp"
#include "actors/gateway/proxy_routing.hpp"
#include "actors/gateway/read_ahead.hpp"
#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "actors/gateway/remoting/client_move_actor.hpp"
#include "actors/gateway/remoting/member_filters.hpp"
#include "actors/gateway/remoting/membership_ledger.hpp"
#include "actors/gateway/remoting/proxy_session_actor.hpp"
#include "actors/gateway/remoting/session_output.hpp"
#include "actors/gateway/send_admission.hpp"
#include "actors/gateway/send_pipeline_actor.hpp"
#include "actors/rules/read_selection.hpp"
#include "actors/security/connection_login.hpp"
#include "actors/support/countdown.hpp"
#include "messages/choosing_members.hpp"
#include "messages/message_carrier.hpp"
#include "messages/remoting/bodies.hpp"

namespace cafmq::gateway {

/// Official clients poll their routes, and send heartbeats, every 30 s.
inline constexpr std::chrono::seconds route_poll_time{35};

// Reminders to itself.
struct send_output {}; ///< answers wait
struct end_pull {      ///< it has waited for its queue
  std::int32_t opaque = 0;
};
struct forget_ahead {}; ///< messages that were read ahead wait too long for their client
struct ask_for_pulls {  ///< the client has chosen its queues anew, and pulls from those
  group_name group;
};
struct leave_unused { ///< these are for others
  group_name group;
};
struct end_question { ///< the client has not answered
  std::int32_t opaque = 0;
};
struct end_forwarding {}; ///< the forwarder may be idle
struct became_master {};  ///< the tunnel host to the sessions of consumers

/// A tool asks a client, whose session passes it on. Answer: `client_reply`. Error:
/// request_timeout.
struct client_question {
  std::int32_t code = 0;
  std::map<std::string, std::string> fields;
  std::string body;
};
struct client_reply {
  std::int32_t code = 0;
  std::string remark;
  std::map<std::string, std::string> fields;
  std::string body;
};

} // namespace cafmq::gateway

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::send_output)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::end_pull)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::forget_ahead)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::ask_for_pulls)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::leave_unused)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::end_question)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::end_forwarding)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::became_master)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::client_question)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::client_reply)

namespace cafmq::gateway {

using broker_session_inbox =
  extended_handle<client_session, void(send_output), void(end_pull), void(forget_ahead),
                  void(ask_for_pulls), void(leave_unused), void(members_changed), void(group_moved),
                  void(queue_assignment), void(member_replaced), void(commit_wanted),
                  void(check_transactions), void(take_reply), void(end_question),
                  client_reply(client_question), void(end_forwarding), void(became_master),
                  void(retry_locks)>;

/// The group's actor, as a member addresses it that chooses its queues.
using choosing_group =
  typed_handle<queue_claimed(claim_queue), chosen_queues(choose_queues), void(member_forwarded)>;

using remoting::answer_slip;
using remoting::command;

struct broker_session_state;
using session_pointer = broker_session_inbox::stateful_pointer<broker_session_state>;

/// Where the response to a request goes, and who sent it.
struct request_context : answer_slip {
  principal who;
  bool is_forwarded = false; ///< by a former master
};

/// Responds to a send.
struct send_ticket {
  session_pointer self;
  answer_slip to;

  void stored(const send_receipt& receipt, sent_messages sent) const;
  void refused(const caf::error& why) const;
  void in_doubt(const sent_messages& sent) const;
};

/// The inside of a session. broker_session_actor.cpp has frames and messages,
/// session_pulls_actor.cpp pulls and the queues that they come from, session_pops_actor.cpp
/// messages that are popped, session_groups_actor.cpp what members of groups do,
/// session_forwarding_actor.cpp requests for another master, and session_tools_actor.cpp what tools
/// ask for.
struct broker_session_state {
  static inline const char* name = "broker_session";

  struct consumer {
    message_model model = message_model::clustering;
    member_filters filters;
    bool has_retry_topic = false; ///< it was asked for
    join_consumer_group joining{};
    bool may_rejoin = false; ///< once between two heartbeats, at a broker that serves groups
    remoting::consume_style style{};
    bool is_cafmq = false;                     ///< it commits when it is asked for its positions
    principal user{};                          ///< of the last heartbeat that named the group
    bool is_unconfirmed = false;               ///< another connection may hold its client id
    std::optional<std::int32_t> retries_max{}; ///< its own limit, once it was asked
  };

  std::optional<broker_session_parts> parts; ///< without its broker, which is behind the port
  broker_port broker;
  session_output output;
  connection_login login;
  client_id client; ///< as the last heartbeat says
  std::optional<client_registry::registration> registered;
  doubted_sends doubted;
  send_admission admission;
  principal user; ///< of the last heartbeat
  std::map<group_name, consumer> consumers;
  struct producer {
    principal user; ///< of the last heartbeat that named the group
    bool has_checker = true;
  };
  std::map<group_name, producer> producers;
  bool has_unconfirmed_producers = false;
  /// From then on, a request of the client repeats the unconfirmed joins. nullopt: there are none.
  std::optional<forwarding_state::time_point> confirmation_due;
  membership_ledger ledger;
  memory_lease memory; ///< for `ledger`
  /// Pulls that wait for messages, by the client's number.
  struct held_pull {
    group_name group;
    local_queue queue;
    queue_offset from;
    remoting::answer_slip to;
    bool is_long_poll = true;
    /// After PULL_OFFSET_MOVED, its consumer would read the former offset from its file again.
    bool keeps_saved_offset = false;

    /// The response that makes the consumer go on elsewhere.
    remoting::answer moved_to(pulled_messages result, client_queues& queues) const;
    remoting::answer moved_to(queue_offset next, client_queues& queues) const;
  };
  std::map<std::int32_t, held_pull> pulls;
  /// The groups of `consumers`, as far as they have been heard of.
  std::map<group_name, choosing_group> groups;
  client_queues queues;
  read_ahead ahead;
  bool is_forgetting = false; ///< `forget_ahead` is under way
  send_pipeline<send_ticket> sends{broker, fair_send_window_bytes};
  /// What the client was asked, by our numbers.
  std::map<std::int32_t, caf::typed_response_promise<client_reply>> asked;

  /// The message that a tool has just looked up, and when. It may ask next who has consumed it.
  std::optional<std::pair<stored_place, wall_time_ms>> viewed;

  client_move<session_pointer> move;
  bool has_used_broker = false;
  std::optional<forwarding_state::time_point> heartbeat_due; ///< set by a pull that precedes it
  forwarder_handle forwarder;                                ///< null: nothing was forwarded lately
  forwarding_state::time_point last_forwarded{};
  /// Of a client that sends its heartbeats and its unregistration to every replica.
  std::optional<caf::actor_clock::time_point> last_direct_heartbeat;
  caf::actor_id direct_session = 0; ///< that this tunnel's session passes its input to
  bool is_forwarded = false;        ///< its own input comes from a former master
};

/// Before its first heartbeat any client may.
inline bool may_be_push_consumer(const broker_session_state& session, const group_name& group) {
  const auto member = session.consumers.find(group);
  return member == session.consumers.end() ? session.client.value.empty()
                                           : member->second.style.is_push();
}

void answer(session_pointer self, const answer_slip& to, const remoting::answer& what,
            std::string_view body = {}, bool adds_properties = false);
void refuse(session_pointer self, const answer_slip& to, const caf::error& why);

/// A response whose body is stored records.
void deliver(session_pointer self, const answer_slip& to, const remoting::answer& what,
             std::string_view records);

/// Passes an error on to the client.
struct refusal {
  session_pointer self;
  answer_slip to;

  void operator()(const caf::error& why) const { refuse(self, to, why); }
};

/// Responds with success, or with the error.
struct respond_with {
  session_pointer self;
  answer_slip to;

  void operator()(const caf::error& why) const {
    why ? refuse(self, to, why) : answer(self, to, {});
  }
};

/// Responds with success when all of `count` requests have succeeded, else with the first error.
countdown answer_after(session_pointer self, const answer_slip& to, std::size_t count);

/// Asks the broker, and gives its reply to `go_on`; an error goes to the client.
template <class Request, class GoOn>
void ask_broker(session_pointer self, const request_context& to, Request request, GoOn go_on) {
  self->state.broker.request(to.who, std::move(request), std::move(go_on), refusal{self, to});
}

/// False: the client is told that it lacks a permission.
template <class Operation>
[[nodiscard]] bool is_permitted(session_pointer self, const request_context& to,
                                const Operation& operation) {
  const auto why = self->state.broker.authorize(to.who, operation);
  if (why) refuse(self, to, why);
  return !why;
}

/// A repeated long poll has used up some of its client's timeout. A forwarded one must end soon, so
/// that the former master sees when its clients have left.
inline std::chrono::milliseconds suspend_of(const request_context& to,
                                            std::chrono::milliseconds wanted) {
  return to.is_repeated || to.is_forwarded ? std::min(wanted, std::chrono::milliseconds{1'000})
                                           : wanted;
}

// Requests for another master.
/// True: the request is forwarded. Otherwise `to` keeps it, if a refusal may have to forward it.
bool forward_or_keep(session_pointer self, const command& request, answer_slip& to);
/// A heartbeat or unregistration was accepted, so a later master must get it, too.
void forward_membership(session_pointer self, const command& request, const answer_slip& to);
/// True: the master gets the request, and the client does not get the error.
bool forward_refused(session_pointer self, const answer_slip& to, const caf::error& why);
void end_idle_forwarder(session_pointer self);
/// A consumer has a connection to each replica, and two sessions with its client id would replace
/// each other in its groups. So the session of its own connection serves what its former master
/// forwards. True: another session has the input now.
bool pass_between_sessions(session_pointer self, const client_input& input);

// Pulls, and the queues that they come from.
void take_pull(session_pointer self, const remoting::command& request, const request_context& to);
/// The group has other members than before.
void choose_anew(session_pointer self, const members_changed& news);

/// Another process has joined with this client id, and gets the queues.
void stand_by(session_pointer self, const group_name& group);
/// Answers a pull that is held, as if nothing new had come.
void end_held(session_pointer self, std::int32_t opaque);
void end_pulls_if(session_pointer self,
                  const std::function<bool(const broker_session_state::held_pull&)>& is_chosen);
/// Any other pull gets its true response soon, and its caller may not ask a second time.
void end_long_polls(session_pointer self, const group_name& group);
void forget_old_messages(session_pointer self);
void leave_unused_queues(session_pointer self, const group_name& group);

// Clients that pop.
void take_pop(session_pointer self, const command& request, const request_context& to);
void take_ack(session_pointer self, const command& request, const request_context& to);
void take_batch_ack(session_pointer self, const command& request, const request_context& to);
void choose_for_client(session_pointer self, const command& request, const request_context& to);
void set_request_mode(session_pointer self, const command& request, const request_context& to);
void show_request_modes(session_pointer self, const command& request, const request_context& to);

// What members of groups ask for.
/// The broker sends checks and replies long after the heartbeat that asked for them.
const principal& renew(const broker_session_state& session, principal& user);
/// Counts memberships before they begin. Errors: invalid_parameter, system_busy.
caf::error count_memberships(session_pointer self, const client_id& client,
                             const std::vector<group_name>& producers,
                             const std::vector<join_consumer_group>& consumers,
                             std::size_t frame_bytes = 0);
void take_heartbeat(session_pointer self, const command& request, const request_context& to);
void take_farewell(session_pointer self, const command& request, const request_context& to);
/// The group has lost this member, for example by being deleted, or its heartbeat reached a slave.
/// `then` when the group has answered, or at once if no join is due.
void rejoin(
  session_pointer self, const group_name& group, const std::function<void()>& then = [] {});
/// The group may take another connection for this client's.
void doubt_membership(session_pointer self, const group_name& group, std::chrono::seconds pause);
/// The client has just sent a request, so this connection is its live one.
void confirm_memberships(session_pointer self);
/// A member that has no queue here sends no pull, and the others would share out its queues at
/// other brokers until its next heartbeat.
void join_at_new_master(session_pointer self);
void list_members(session_pointer self, const command& request, const request_context& to);
void find_committed(session_pointer self, const command& request, const request_context& to);
void take_commit(session_pointer self, const command& request, const request_context& to);
void take_locks(session_pointer self, const command& request, const request_context& to);
void take_unlocks(session_pointer self, const command& request, const request_context& to);
/// An operator has moved the group: clients hear it with the answers to their pulls.
void take_move(session_pointer self, const group_moved& news);
/// A consumer has answered a request of the client.
void pass_reply(session_pointer self, const take_reply& reply);
void take_decision(session_pointer self, const command& request, const request_context& to);
// What tools change.
void change_topic(session_pointer self, const command& request, const request_context& to);
void change_topics(session_pointer self, const command& request, const request_context& to);
void remove_topic(session_pointer self, const command& request, const request_context& to);
void move_group(session_pointer self, const command& request, const request_context& to);
void change_group(session_pointer self, const command& request, const request_context& to);
void change_groups(session_pointer self, const command& request, const request_context& to);
void remove_group(session_pointer self, const command& request, const request_context& to);
void copy_offsets(session_pointer self, const command& request, const request_context& to);
void clean_up(session_pointer self, const command& request, const request_context& to);
void change_broker_settings(session_pointer self, const command& request,
                            const request_context& to);

// What they look at.
void show_topic(session_pointer self, const command& request, const request_context& to);
void show_all_topics(session_pointer self, const command& request, const request_context& to);
void show_system_topics(session_pointer self, const command& request, const request_context& to);
void show_stats(session_pointer self, const command& request, const request_context& to);
void show_broker(session_pointer self, const command& request, const request_context& to);
void show_settings(session_pointer self, const command& request, const request_context& to);
void show_group(session_pointer self, const command& request, const request_context& to);
void show_all_groups(session_pointer self, const command& request, const request_context& to);
void show_groups_of_topic(session_pointer self, const command& request, const request_context& to);
void show_topics_of_group(session_pointer self, const command& request, const request_context& to);
void show_subscription(session_pointer self, const command& request, const request_context& to);
void show_time_span(session_pointer self, const command& request, const request_context& to);
void show_progress(session_pointer self, const command& request, const request_context& to);
void show_all_progress(session_pointer self, const command& request, const request_context& to);
void show_counts(session_pointer self, const command& request, const request_context& to);
void show_members(session_pointer self, const command& request, const request_context& to);
void show_replication(session_pointer self, const command& request, const request_context& to);
void show_epochs(session_pointer self, const command& request, const request_context& to);
void show_queue_entries(session_pointer self, const command& request, const request_context& to);

/// A message of the native protocol, from a CafMQ client.
void take_native(session_pointer self, const command& request, const request_context& to);

// What they ask other clients.
void ask_other_client(session_pointer self, const command& request, const request_context& to);
void show_producers(session_pointer self, const command& request, const request_context& to);
void show_all_producers(session_pointer self, const command& request, const request_context& to);
/// Tools find the client by its name, until it has another one.
void enter_directory(session_pointer self, const command& heartbeat);
/// What the header of a request says about its client.
client_software software_of(const command& request);
caf::result<client_reply> ask_client(session_pointer self, const client_question& question);
/// The client has answered something.
void take_client_reply(session_pointer self, const command& reply);
void end_client_question(session_pointer self, std::int32_t opaque);
/// Asks a broadcasting client how far it is, and tells the broker. Our own clients commit when they
/// are asked, and all others every five seconds.
void report_positions(session_pointer self, const commit_wanted& wanted);

/// The broker asks how transactions have ended.
void pass_check(session_pointer self, const check_transactions& check);

} // namespace cafmq::gateway
