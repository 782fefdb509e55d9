#pragma once

#include <caf/error.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "actors/client/producer/outgoing.hpp"
#include "actors/client/producer/parcel.hpp"
#include "actors/client/producer/send_lane.hpp"
#include "actors/client/producer/send_retry.hpp"
#include "actors/client/producer/silent_masters.hpp"
#include "config/client_config.hpp"
#include "messages/client.hpp"
#include "messages/producing.hpp"

namespace cafmq {

/// Requests that may be unanswered at once by one broker. One would leave the link idle while an
/// answer travels; many would cut what waits into small batches, and a request costs as much as
/// thirty messages.
inline constexpr std::int32_t requests_in_flight_max = 6;
/// Batches of one queue among them: a second one only when it is full.
inline constexpr std::int32_t batches_in_flight_max = 2;
/// A broker that waits for syncs is idle meanwhile, and a send that waited for the response to an
/// earlier one would wait for one more sync. So each such time in its last receipt allows one more
/// round of requests, up to a limit.
inline constexpr std::chrono::microseconds commit_time_per_request{2'000};
inline constexpr std::int32_t request_depth_max = 32;
/// Sends that may take any queue go to one after the other, so many a turn: as few as give batches
/// that are worth a request.
inline constexpr std::size_t sends_per_turn_max = 16;
/// While sends are under way to a broker, those that come behind wait for each other: one is worth
/// a request of its own beside so many, two beside twice as many. So dozens of blocked senders
/// travel in few requests, and a few senders wait for nobody.
inline constexpr std::size_t under_way_for_one = 6;
/// A request whose sends have all ended keeps its place this long, so that a broker that has
/// stopped answering is not fed without bound.
inline constexpr std::chrono::seconds hollow_request_max{30};
/// A broker whose link has broken is given this long to come back before what it may have stored
/// goes to another one: enough when only the connection was lost. A sender that waits for each
/// receipt stands still meanwhile.
inline constexpr std::chrono::milliseconds return_wait{40};
/// A broker is silent when it has answered nothing for this part of sendMsgTimeout.
inline constexpr int silent_part_of_timeout = 4;
/// Deadlines are extended in steps of this part of sendMsgTimeout, since a step visits every send.
inline constexpr int extension_part_of_timeout = 8;
/// A topic's route is asked for again at most this often; more often while its broker's master
/// changes.
inline constexpr std::chrono::milliseconds refresh_interval{1'000};
inline constexpr std::chrono::milliseconds hurried_refresh_interval{100};
/// A broker that is not its name's master at present is asked again after this, by one request at a
/// time.
inline constexpr std::chrono::milliseconds master_wait{15};
/// What it may have stored waits this long for the new master before it goes to another broker.
inline constexpr std::chrono::milliseconds new_master_wait{500};

/// A producer's sends from their acceptance to their outcome: which queue each takes, which travel
/// together, which are tried again.
///
/// A broker with nothing under way is sent at once whatever waits for one of its queues; while
/// requests are under way the next batches gather, up to `batch_bytes_max`. So a lone send waits
/// for nothing, and under load batches grow by themselves. Sends to one queue keep their order
/// unless one has to be retried. Each accepted send ends exactly once, at its deadline at the
/// latest.
///
/// A producer that outruns its broker slows down: sends that hold room in the outbox wait while the
/// broker is busy, and their timeout counts from its last progress. Progress is an acknowledgement,
/// or a refusal by a rate quota, which always ends.
///
/// A request that gets no answer is in doubt: its sends may be stored. They are repeated to the
/// same queue, before all others, until their deadline; the broker stores them once. Only when its
/// name has no master, or one that is silent to another broker too, do they go to another broker,
/// unless their caller chose the queue.
///
/// While the master of a broker name changes, whoever is asked there says `is_slave`. Then nothing
/// is stored, and no attempt is used up: the sends go to another broker, or wait for the new master
/// until their deadline.
class send_batcher {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct batch {
    std::uint64_t number = 0;
    broker_handle broker;
    send_batch request;
  };
  /// Room of the outbox that ended sends have given back.
  struct room {
    std::int64_t messages = 0;
    std::int64_t bytes = 0;
  };

  send_batcher(const producer_config& config, std::uint64_t rotation_start);
  send_batcher(const send_batcher&) = delete;
  send_batcher& operator=(const send_batcher&) = delete;

  void accept(outgoing_run run, time_point now);
  /// The same, but `run` keeps its memory. Its sends are moved from.
  void accept_from(outgoing_run& run, time_point now);
  /// A topic's queues or links changed. What was under way to a lost broker is in doubt.
  void show(const topic_view& view, time_point now);
  /// Topics that were sent to for the first time since the last call: ask for their views.
  std::vector<topic_name> take_new_topics() { return std::exchange(new_topics_, {}); }
  /// Topics whose view a broker has contradicted: ask for their routes.
  std::vector<topic_name> take_doubted_topics() { return std::exchange(doubted_topics_, {}); }
  /// What can be sent now.
  std::vector<batch> take_batches();
  void succeeded(std::uint64_t number, const send_receipt& receipt);
  void failed(std::uint64_t number, const caf::error& why, time_point now);
  /// Ends every send whose deadline has passed, and looks for brokers that stay away or silent.
  /// Call it many times within sendMsgTimeout.
  void expire(time_point now);
  /// Asks again those brokers that have rested, and moves what has waited long enough for a lost
  /// one. Call it at `next_wake()`; nullopt: never.
  void wake(time_point now);
  std::optional<time_point> next_wake() const { return next_wake_; }
  /// Ends everything that is unfinished, with client_closed or outcome_unknown; returns how many
  /// sends that were.
  std::int32_t abandon();
  /// Ends a send that is not accepted any more.
  void refuse(outgoing_run run, const caf::error& why);
  room take_freed_room() { return std::exchange(freed_, {}); }
  bool idle() const { return unfinished_ == 0; }
  /// All that have not ended yet.
  std::int64_t messages() const { return messages_; }
  const topic_view* view(const topic_name& topic) const;
  /// Links to all brokers of all topics.
  std::map<broker_name, broker_handle> brokers() const;

private:
  struct broker_window;
  struct topic_state;

  struct lane { // one queue
    message_queue queue;
    send_lane sends;
    topic_state* topic = nullptr;
    broker_window* broker = nullptr;
    broker_handle link{}; // invalid: down
    std::shared_ptr<const sent_to> where{};
    std::deque<parcel> again{}; // to be repeated before all else, in their first order
    std::int32_t in_flight = 0;
    std::uint64_t behind = 0; // the last request that left before these sends began to gather
    caf::error busy{};        // why its sends wait, until the next acknowledgement
    time_point progressed_at{};
    std::int64_t layout = 0;  // by which its message groups were placed
    bool is_outdated = false; // it only repeats what is in doubt, until they are placed again
    bool keeps_order = false; // no request may overtake the last one, which may have to wait
    bool writable = false;    // in the topic's view
    bool rests = false;       // refused for now: nothing leaves before the next `expire`
    bool listed = false;      // in its broker's `ready`
    bool watched = false;     // in `watched_`

    bool empty() const { return sends.empty() && again.empty(); }
  };
  struct broker_window {
    std::int32_t in_flight = 0;
    std::int32_t depth = 1; // multiplies the limits; see `commit_time_per_request`
    std::optional<time_point> unanswered_since{}; // as `expire` has seen it
    bool silent = false;                          // others are preferred until it answers
    bool is_slave = false;                        // by its last answer
    std::optional<time_point> rests_until{};      // a slave: nothing leaves before
    time_point progressed_at{};                   // as precise as the calls of `expire`
    time_point extended_for{}; // the progress for which deadlines were last extended
    std::uint64_t newest_answered = 0;
    std::deque<lane*> ready; // lanes that may have something to send, in turn

    bool is_ready() const { return !silent && !is_slave; }
  };
  struct broker_share : queue_share { // of a topic's writable queues
    broker_name broker;
    broker_window* window = nullptr;
    broker_handle link{};
  };
  struct held_send {
    outgoing send;
    byte_block::bytes records;
  };
  struct topic_state {
    topic_name name;
    std::optional<topic_view> view;
    queue_rotation rotation;
    std::vector<broker_share> shares; // of the view's writable queues
    std::vector<lane*> writable;      // as the view orders them; null: not used yet
    // Of the queues that were used. Message groups have their own (true), so that no other send
    // waits for a layout.
    std::map<std::pair<message_queue, bool>, lane> lanes;
    lane* filling = nullptr;        // where sends gather that may take any queue
    std::deque<held_send> unrouted; // no queue can be chosen yet
    std::optional<time_point> refreshed{};
    std::int64_t layout = 0;             // of the view
    std::map<std::string, lane*> pinned; // message groups with sends in an outdated lane
  };
  struct flight { // a request under way
    lane* to = nullptr;
    parcel content;
    std::optional<time_point> hollow_since{}; // nobody waits for it any more
    time_point earliest_deadline{};           // a lower bound, because deadlines can be extended
  };

  /// Which brokers a send may go to when one has failed.
  enum class reach {
    others_that_answer,
    any, ///< the others first, then whichever is linked
  };

  topic_state& state_of(const topic_name& topic);
  lane& lane_of(topic_state& topic, const message_queue& queue, bool is_grouped = false);
  void show_lanes(topic_state& topic);
  lane& lane_at(topic_state& topic, std::size_t index);
  lane* next_lane(topic_state& topic, const broker_name& avoided, reach how = reach::any);
  void place(topic_state& topic, outgoing send, std::span<const std::uint8_t> records);
  /// The key of a send counts as one, although it is not stored.
  static bool has_message_group(const outgoing& send) {
    return !send.gone && send.choice && !send.choice->key.empty()
           && send.choice->queue.broker.value.empty();
  }
  void change_layout(topic_state& topic);
  bool has_unknown_sends(const lane& of) const;
  void place_groups_again(lane& of);
  void await_layout(flight landed, const caf::error& why, time_point now);
  void gather(lane& to, outgoing send, std::span<const std::uint8_t> records);
  void list(lane& of);
  lane* lane_to_fill(topic_state& topic);
  bool can_send(const lane& of) const;
  bool is_worth_a_request(const lane& of) const;
  batch make_batch(lane& of);
  void lose_broker(topic_state& topic, const broker_name& broker, time_point now);
  parcel next_parcel(lane& of);
  std::optional<flight> land(std::uint64_t number);
  void heard_from(broker_window& broker);
  void found_master(broker_window& broker);
  void keep_in_doubt(flight landed, time_point now);
  void refused(flight landed, const caf::error& why, time_point now);
  void turned_away(flight landed, time_point now);
  void leave_lane(lane& of);
  void leave_when_away(lane& of, time_point now);
  void wake_by(time_point moment) { next_wake_ = std::min(next_wake_.value_or(moment), moment); }
  void go_on(lane& from, gathering sends, reach how);
  void repeat_first(lane& to, parcel content);
  void leave_for_others(lane& from, parcel& what, bool may_be_stored);
  void put_first(lane& to, gathering sends);
  bool repeat_where_stored(lane& to, outgoing& send, std::span<const std::uint8_t> records);
  void try_alone(flight landed);
  bool waits_for_room(const outgoing& send, const caf::error& why) const;
  void back_off(lane& from, const caf::error& why);
  void note_progress(lane& of, std::uint64_t number);
  void extend_deadlines();
  void expire_lane(lane& of, time_point now);
  void expire_flights(time_point now);
  void find_silent_brokers(time_point now);
  void doubt(const topic_name& name, std::chrono::milliseconds interval, time_point now);
  void count_end(const outgoing& send);
  void finish(outgoing& send, caf::error why);
  void finish_late(outgoing& send, const topic_state& topic);

  producer_config config_;
  std::uint64_t rotation_start_;
  std::map<topic_name, topic_state> topics_;
  std::map<broker_name, broker_window> windows_;
  std::map<std::uint64_t, flight> flights_;
  silent_masters silent_;
  std::vector<batch> probes_;  // for the next `take_batches`
  std::vector<lane*> watched_; // all that are not empty, and some that have become so
  std::vector<lane*> outdated_;
  time_point last_look_{}; // of `expire`
  std::optional<time_point> next_wake_;
  std::vector<topic_name> new_topics_;
  std::vector<topic_name> doubted_topics_;
  std::uint64_t last_number_ = 0;
  std::int64_t unfinished_ = 0; ///< sends
  std::int64_t messages_ = 0;   ///< in them
  room freed_;
};

/// Why a send to `topic` has reached its deadline, from what is known of the topic. `in_doubt`: it
/// was sent, and nobody has answered.
caf::error late_error(const topic_name& topic, const topic_view* view, bool in_doubt,
                      std::chrono::milliseconds timeout);

} // namespace cafmq
