#include <algorithm>

#include "actors/client/producer/send_batcher.hpp"
#include "config/planted_bug.hpp"
#include "messages/master_probe.hpp"

namespace cafmq {

// What becomes of sends whose request has ended, or whose time is up.

namespace {

void note_possible_copy(outgoing& send, const message_queue& queue) {
  send.in_doubt = true;
  if (!send.left_in_doubt) send.left_in_doubt = std::make_unique<std::vector<message_queue>>();
  if (std::ranges::count(*send.left_in_doubt, queue) == 0) send.left_in_doubt->push_back(queue);
}

} // namespace

void send_batcher::succeeded(std::uint64_t number, const send_receipt& receipt) {
  auto landed = land(number);
  if (!landed) {
    silent_.take(number, receipt, last_look_);
    return wake_by(last_look_); // sends may leave now
  }
  heard_from(*landed->to->broker);
  found_master(*landed->to->broker);
  landed->to->broker->depth =
    1
    + static_cast<std::int32_t>(std::clamp<std::int64_t>(
      receipt.commit_micros / commit_time_per_request.count(), 0, request_depth_max - 1));
  note_progress(*landed->to, number);
  landed->to->busy = caf::error{};
  auto first = receipt;
  auto named = std::exchange(first.later_positions, {});
  if (landed->content.sends.front().half) named.clear(); // older brokers name wrong ones
  std::span later{named};
  const auto all_listed = std::exchange(first.messages, {});
  std::span listed{all_listed};
  auto where = landed->to->where;
  if (where && receipt.queue.value >= 0) { // the broker has chosen another one
    auto chosen = std::make_shared<sent_to>(*where);
    chosen->queue.id = receipt.queue;
    where = std::move(chosen);
  }
  auto records = landed->content.drafts.span();
  const auto growth = landed->content.is_delayed_batch()
                        ? record_growth(records, landed->to->queue.id, receipt.store_timestamp)
                        : 0;
  for (auto& send : landed->content.sends) {
    const auto count = static_cast<std::size_t>(send.count);
    const auto own = listed.first(count <= listed.size() ? count : 0);
    listed = listed.subspan(own.size());
    if (auto why = failure_among(own); why && !send.gone) {
      finish(send, std::move(why));
    } else if (!send.gone) {
      count_end(send);
      if (send.done) send.done(send_outcome{first, where, records.first(send.bytes), later, own});
    }
    records = records.subspan(send.bytes);
    first.first_offset = first.first_offset + send.count;
    // The size of a stored half message is unknown here, so each has the position of its batch.
    const auto bytes = send.half ? 0 : send.bytes + growth;
    first.first_position = count <= later.size() ? later[count - 1] : first.first_position + bytes;
    later = later.subspan(std::min(count, later.size()));
  }
}

void send_batcher::failed(std::uint64_t number, const caf::error& why, time_point now) {
  auto landed = land(number);
  if (!landed) return silent_.take(number, why, now);
  if (leaves_doubt(why)) {
    landed->to->rests = true; // the link is about to be lost
    return keep_in_doubt(std::move(*landed), now);
  }
  heard_from(*landed->to->broker);
  auto code = code_of(why);
  if (code == errc::outcome_unknown) { // a master without a lease
    landed->content.is_pinned = true;
    landed->to->rests = true;
    return keep_in_doubt(std::move(*landed), now);
  }
  if (code == errc::is_slave) return turned_away(std::move(*landed), now);
  found_master(*landed->to->broker);
  if (is_layout_error(why)) return await_layout(std::move(*landed), why, now);
  if (is_quota_error(why)) note_progress(*landed->to, number);
  if (code == errc::topic_not_exist || code == errc::no_permission
      || code == errc::invalid_parameter)
    doubt(landed->to->queue.topic, refresh_interval, now);
  if (code == errc::message_illegal && landed->content.sends.size() > 1)
    try_alone(std::move(*landed));
  else
    refused(std::move(*landed), why, now);
}

// -- no answer ----------------------------------------------------------------------------------

/// Nobody will say whether these sends are stored. They wait to be repeated, one-way sends
/// excepted.
void send_batcher::keep_in_doubt(flight landed, time_point now) {
  auto& to = *landed.to;
  auto& content = landed.content;
  content.take_if([](const outgoing& send) { return send.mode == send_mode::oneway; },
                  [&](outgoing send, std::span<const std::uint8_t>) {
                    finish(send, make_error(errc::outcome_unknown));
                  });
  if (content.open == 0) return;
  for (auto& send : content.sends)
    send.in_doubt = true;
  if (!content.lost_at) content.lost_at = now;
  wake_by(now + return_wait);
  repeat_first(to, std::move(content));
}

/// In front of the rest of the request that it was part of.
void send_batcher::repeat_first(lane& to, parcel content) {
  auto place = std::lower_bound(
    to.again.begin(), to.again.end(), content.number,
    [](const parcel& before, std::uint64_t number) { return before.number < number; });
  to.again.insert(place, std::move(content));
  list(to);
}

/// Sends to a broker that stays away, or silent, go to one that answers. Those whose queue was
/// chosen stay. D13: so do those that it may have stored, while it has a master.
void send_batcher::leave_for_others(lane& from, parcel& what, bool may_be_stored) {
  if (what.is_pinned) return;
  auto is_free = [=](const outgoing& send) {
    return send.choice == nullptr && !(may_be_stored && send.mode == send_mode::oneway);
  };
  auto waits = [&](const outgoing& send) { return !send.gone && is_free(send); };
  if (std::none_of(what.sends.begin(), what.sends.end(), waits)) return;
  auto* next = next_lane(*from.topic, from.queue.broker, reach::others_that_answer);
  if (next == nullptr) return;
  if (const auto& broker = from.queue.broker; may_be_stored
                                              && from.topic->view->addresses.contains(broker)
                                              && !silent_.is_gone(broker, last_look_)) {
    if (silent_.begin_probe(broker, last_number_ + 1, last_look_))
      probes_.push_back({++last_number_, next->link, master_probe(from.queue.topic)});
    return;
  }
  gathering leaving;
  what.take_if(is_free, [&](outgoing send, std::span<const std::uint8_t> records) {
    if (may_be_stored) note_possible_copy(send, from.queue);
    leaving.add(std::move(send), records);
  });
  put_first(*next, std::move(leaving));
}

void send_batcher::put_first(lane& to, gathering sends) {
  gathering rest;
  parcel{byte_block{std::move(sends.drafts)}, std::move(sends.sends)}.take_all(
    [&](outgoing send, std::span<const std::uint8_t> records) {
      if (!send.left_in_doubt || !repeat_where_stored(to, send, records))
        rest.add(std::move(send), records);
    });
  if (!rest.sends.empty()) to.sends.add_first(std::move(rest));
  list(to);
}

/// A send that returns to a broker which may have stored it is a repeat on the same queue, so that
/// the broker finds its copy. False: it has not been at the broker of `to`.
bool send_batcher::repeat_where_stored(lane& to, outgoing& send,
                                       std::span<const std::uint8_t> records) {
  const auto queue =
    std::ranges::find(*send.left_in_doubt, to.queue.broker, &message_queue::broker);
  if (queue == send.left_in_doubt->end()) return false;
  auto& earlier = lane_of(*to.topic, *queue);
  std::vector<outgoing> alone;
  alone.push_back(std::move(send));
  parcel repeated{byte_block{{records.begin(), records.end()}}, std::move(alone)};
  repeated.lost_at = last_look_;
  repeat_first(earlier, std::move(repeated));
  return true;
}

// -- refusals -----------------------------------------------------------------------------------

/// A broker has stored nothing of a request. Its sends take other queues, unless their caller chose
/// the queue, the answer is final, they were refused often enough, or time is up.
void send_batcher::refused(flight landed, const caf::error& why, time_point now) {
  auto& from = *landed.to;
  const auto code = code_of(why);
  if (landed.content.lost_at && is_passing(code)) { // the first attempt may be stored all the same
    from.rests = true;
    return keep_in_doubt(std::move(landed), now);
  }
  const bool takes_none = code == errc::service_not_available;
  auto is_final = [&](const outgoing& send) {
    return send.refusals >= attempts_max(send.mode, config_) || send.deadline <= now
           || (send.choice && !takes_none) || !is_retriable_answer(code, send.mode);
  };
  gathering staying, leaving;
  bool has_waiting = false;
  landed.content.take_all([&](outgoing send, std::span<const std::uint8_t> records) {
    const bool waits = send.deadline > now && waits_for_room(send, why);
    has_waiting |= waits;
    if (!waits) ++send.refusals;
    // D12: the remoting protocol also reports a failure after the append with this code.
    if (code == errc::system_error) send.in_doubt = true;
    if ((landed.content.lost_at || code == errc::system_error) && !send.choice)
      note_possible_copy(send, from.queue);
    if (!waits && is_final(send))
      finish(send, why);
    else
      (send.choice ? staying : leaving).add(std::move(send), records);
  });
  if (has_waiting) back_off(from, why);
  // A broker that is stopping will be back: better wait for it than ask its other queues.
  if (!leaving.sends.empty())
    go_on(from, std::move(leaving),
          takes_none || has_waiting ? reach::others_that_answer : reach::any);
  if (staying.sends.empty()) return;
  from.rests = true;
  from.sends.add_first(std::move(staying));
  list(from);
}

/// Whoever was asked is not the master of its name, and has stored nothing. Other brokers take the
/// sends, also those that gather for this one; where there are none they wait for the new master.
void send_batcher::turned_away(flight landed, time_point now) {
  auto& from = *landed.to;
  auto& broker = *from.broker;
  doubt(from.queue.topic, hurried_refresh_interval, now);
  broker.is_slave = true;
  if (!broker.rests_until) broker.rests_until = now + master_wait;
  wake_by(*broker.rests_until);
  // The first attempt may be stored all the same, and the new master finds it then.
  if (!landed.content.lost_at) leave_for_others(from, landed.content, false);
  if (landed.content.open > 0) repeat_first(from, std::move(landed.content));
  for (auto* one : std::vector<lane*>{watched_})
    if (one->broker == &broker) leave_lane(*one);
}

/// Sends that may take any queue go to brokers that answer, if there are any.
void send_batcher::leave_lane(lane& of) {
  if (of.sends.empty()
      || next_lane(*of.topic, of.queue.broker, reach::others_that_answer) == nullptr)
    return;
  of.sends.take_unless([](const outgoing& send) { return send.choice != nullptr; },
                       [&](outgoing send, std::span<const std::uint8_t> records) {
                         gather(*lane_to_fill(*of.topic), std::move(send), records);
                       });
}

/// Refused sends go to the next queue within reach; where there is none, back to their own after a
/// rest.
void send_batcher::go_on(lane& from, gathering sends, reach how) {
  auto* next = next_lane(*from.topic, from.queue.broker, how);
  if (next == nullptr) {
    next = &from;
    from.rests = true;
  }
  put_first(*next, std::move(sends));
}

/// One bad send must not harm those that travelled with it: each is sent by itself, in order.
void send_batcher::try_alone(flight landed) {
  auto singles = std::move(landed.content).split(1);
  for (auto single = singles.rbegin(); single != singles.rend(); ++single)
    repeat_first(*landed.to, std::move(*single));
}

void send_batcher::doubt(const topic_name& name, std::chrono::milliseconds interval,
                         time_point now) {
  auto& topic = topics_.at(name);
  if (topic.refreshed && now < *topic.refreshed + interval) return;
  topic.refreshed = now;
  doubted_topics_.push_back(name);
}

// -- time ---------------------------------------------------------------------------------------

void send_batcher::expire(time_point now) {
  auto is_late = [&](const held_send& held) { return held.send.deadline <= now; };
  for (auto& [name, topic] : topics_) {
    for (auto& held : topic.unrouted)
      if (is_late(held)) finish_late(held.send, topic);
    std::erase_if(topic.unrouted, is_late);
  }
  extend_deadlines();
  expire_flights(now);
  find_silent_brokers(now);
  for (auto* one : std::exchange(watched_, {})) {
    one->watched = false;
    expire_lane(*one, now);
    one->rests = false;
    list(*one);
  }
  last_look_ = now;
}

void send_batcher::wake(time_point now) {
  next_wake_.reset();
  for (auto& [name, broker] : windows_) {
    if (!broker.rests_until) continue;
    if (*broker.rests_until <= now)
      broker.rests_until.reset();
    else
      wake_by(*broker.rests_until);
  }
  for (auto* one : std::vector<lane*>{watched_}) {
    leave_when_away(*one, now);
    list(*one);
  }
}

/// What a broker may have stored that is away goes to another one, when it had time to return.
void send_batcher::leave_when_away(lane& of, time_point now) {
  if (of.link && !of.rests && of.broker->is_ready()) return;
  const auto patience = of.link && of.broker->is_slave ? new_master_wait : return_wait;
  if (!of.link && !of.again.empty()) doubt(of.queue.topic, hurried_refresh_interval, now);
  for (auto& what : of.again) {
    if (what.lost_at && now - *what.lost_at < patience)
      wake_by(*what.lost_at + patience);
    else
      leave_for_others(of, what, what.lost_at.has_value());
  }
  std::erase_if(of.again, [](const parcel& what) { return what.open == 0; });
}

void send_batcher::expire_lane(lane& of, time_point now) {
  if (of.sends.holds_late(now))
    of.sends.take_unless([&](const outgoing& send) { return send.deadline > now; },
                         [&](outgoing send, std::span<const std::uint8_t>) {
                           of.busy ? finish(send, of.busy) : finish_late(send, *of.topic);
                         });
  for (auto& what : of.again)
    what.take_if([&](const outgoing& send) { return send.deadline <= now; },
                 [&](outgoing send, std::span<const std::uint8_t>) {
                   is_layout_error(of.busy) ? finish(send, of.busy) : finish_late(send, *of.topic);
                 });
  std::erase_if(of.again, [](const parcel& what) { return what.open == 0; });
  leave_when_away(of, now);
  if (!of.broker->is_ready()) leave_lane(of);
}

void send_batcher::expire_flights(time_point now) {
  std::vector<std::uint64_t> hopeless;
  for (auto& [number, request] : flights_) {
    if (request.content.open > 0 && now < request.earliest_deadline) continue;
    auto& to = *request.to;
    request.content.take_if([&](const outgoing& send) { return send.deadline <= now; },
                            [&](outgoing send, std::span<const std::uint8_t>) {
                              send.in_doubt = true;
                              finish_late(send, *to.topic);
                            });
    if (request.content.open > 0) continue;
    if (!request.hollow_since) {
      request.hollow_since = now;
      to.broker->silent = true;
    } else if (now - *request.hollow_since >= hollow_request_max) {
      hopeless.push_back(number);
    }
  }
  for (auto number : hopeless)
    land(number);
}

/// What is under way to a broker that has stopped answering goes to others where it may.
void send_batcher::find_silent_brokers(time_point now) {
  const auto silence_max = config_.send_msg_timeout / silent_part_of_timeout;
  // After a halt of this process the answers may be here, but not read yet.
  const bool was_halted = now - last_look_ >= silence_max / 2;
  for (auto& [name, broker] : windows_) {
    if (broker.in_flight == 0) continue;
    if (!broker.unanswered_since || was_halted) broker.unanswered_since = now;
    if (now - *broker.unanswered_since >= silence_max) broker.silent = true;
  }
  for (auto& [number, request] : flights_)
    if (request.to->broker->silent) leave_for_others(*request.to, request.content, true);
}

// -- ends ---------------------------------------------------------------------------------------

void send_batcher::count_end(const outgoing& send) {
  --unfinished_;
  messages_ -= send.count;
  if (!send.holds_room) return;
  freed_.messages += send.count;
  freed_.bytes += send.bytes;
}

void send_batcher::finish(outgoing& send, caf::error why) {
  count_end(send);
  if (!send.done) return;
  if (planted(bug::refuse_stored_send))
    why = make_error(errc::request_timeout);
  else if (send.in_doubt && code_of(why) != errc::outcome_unknown)
    why = make_error(
      errc::outcome_unknown,
      sentence(why)
        + "; an earlier attempt got no response, so the message may or may not be stored");
  send.done(send_outcome{std::move(why)});
}

void send_batcher::finish_late(outgoing& send, const topic_state& topic) {
  finish(send, late_error(topic.name, topic.view ? &*topic.view : nullptr, send.in_doubt,
                          config_.send_msg_timeout));
}

void send_batcher::refuse(outgoing_run run, const caf::error& why) {
  unfinished_ += static_cast<std::int64_t>(run.sends.size());
  for (auto& send : run.sends) {
    messages_ += send.count;
    finish(send, why);
  }
}

std::int32_t send_batcher::abandon() {
  auto given_up = static_cast<std::int32_t>(unfinished_);
  auto closed =
    make_error(errc::client_closed, "the producer was closed before the message was acknowledged");
  auto end = [&](outgoing send, std::span<const std::uint8_t>) { finish(send, closed); };
  for (auto& [number, request] : std::exchange(flights_, {})) {
    for (auto& send : request.content.sends)
      send.in_doubt = true;
    request.content.take_all(end);
  }
  for (auto* one : std::exchange(watched_, {})) {
    for (auto& what : std::exchange(one->again, {}))
      what.take_all(end);
    one->sends.take_unless([](const outgoing&) { return false; }, end);
  }
  for (auto& [name, topic] : topics_)
    for (auto& held : std::exchange(topic.unrouted, {}))
      finish(held.send, closed);
  return given_up;
}

caf::error late_error(const topic_name& topic, const topic_view* view, bool in_doubt,
                      std::chrono::milliseconds timeout) {
  auto within = " within " + std::to_string(timeout.count()) + " ms (sendMsgTimeout)";
  if (in_doubt)
    return make_error(errc::outcome_unknown, "no response to a send to topic " + topic.value
                                               + within + "; the message may or may not be stored");
  if (view != nullptr && view->problem != 0) return view->send_error();
  if (view != nullptr && (!view->write_queues.empty() || !view->route.empty()))
    return make_error(errc::broker_not_exist, "no broker of topic " + topic.value
                                                + " accepted the send" + within
                                                + "; the message is not stored");
  if (view != nullptr && !view->read_queues.empty())
    return make_error(errc::no_permission,
                      "topic " + topic.value
                        + " has no writable queue; change its perm or writeQueueNums");
  return make_error(errc::no_name_server,
                    "no name server has returned a route for topic " + topic.value);
}

} // namespace cafmq
