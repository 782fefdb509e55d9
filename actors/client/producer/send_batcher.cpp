#include "actors/client/producer/send_batcher.hpp"

#include <algorithm>
#include <cassert>
#include <charconv>
#include <iterator>

#include "messages/codec/message_id.hpp"
#include "messages/codec/record.hpp"
#include "messages/codec/reserved_address.hpp"

namespace cafmq {

namespace {

std::shared_ptr<const sent_to> destination(const message_queue& queue, const topic_view& view) {
  auto result = std::make_shared<sent_to>();
  result->queue = queue;
  if (auto known = view.addresses.find(queue.broker); known != view.addresses.end()) {
    std::string_view address = known->second;
    auto colon = address.rfind(':');
    const auto host = address.substr(0, colon);
    if (!parse_ipv4(host, result->address)) result->address = reserved_address_of(host);
    if (colon != std::string_view::npos)
      std::from_chars(address.data() + colon + 1, address.data() + address.size(), result->port);
  }
  return result;
}

bool says_topic_not_exist(const std::optional<topic_view>& view) {
  return view && view->problem == static_cast<std::uint8_t>(errc::topic_not_exist);
}

} // namespace

send_batcher::send_batcher(const producer_config& config, std::uint64_t rotation_start)
    : config_(config), rotation_start_(rotation_start) {}

// -- from acceptance to a lane ------------------------------------------------------------------

send_batcher::topic_state& send_batcher::state_of(const topic_name& topic) {
  auto [i, is_new] = topics_.try_emplace(topic);
  if (is_new) {
    i->second.name = topic;
    i->second.rotation = queue_rotation{rotation_start_};
    new_topics_.push_back(topic);
  }
  return i->second;
}

void send_batcher::accept(outgoing_run run, time_point now) { accept_from(run, now); }

void send_batcher::accept_from(outgoing_run& run, time_point now) {
  auto& topic = state_of(run.topic);
  unfinished_ += static_cast<std::int64_t>(run.sends.size());
  std::span<const std::uint8_t> records{run.drafts};
  for (auto& send : run.sends) {
    auto own = records.first(send.bytes);
    records = records.subspan(send.bytes);
    send.deadline = now + config_.send_msg_timeout;
    messages_ += send.count;
    if (says_topic_not_exist(topic.view)) {
      finish(send, topic.view->send_error());
      continue;
    }
    if (auto* to = send.choice ? nullptr : lane_to_fill(topic))
      gather(*to, std::move(send), own);
    else
      place(topic, std::move(send), own);
  }
}

/// Sends that may take any queue fill one lane after the other: what waits there goes on filling
/// until it is a turn's worth.
send_batcher::lane* send_batcher::lane_to_fill(topic_state& topic) {
  auto* last = topic.filling;
  const bool goes_on = last != nullptr && last->link && last->writable && !last->rests
                       && last->broker->is_ready() && !last->sends.empty()
                       && last->sends.gathers(sends_per_turn_max);
  if (!goes_on) topic.filling = next_lane(topic, {});
  return topic.filling;
}

send_batcher::lane* send_batcher::next_lane(topic_state& topic, const broker_name& avoided,
                                            reach how) {
  auto linked = [](const broker_share& share) { return static_cast<bool>(share.link); };
  auto other = [&](const broker_share& share) { return linked(share) && share.broker != avoided; };
  auto answering = [&](const broker_share& share) {
    return other(share) && share.window->is_ready();
  };
  auto found = topic.rotation.next(topic.shares, answering);
  if (!found && how == reach::any) {
    found = topic.rotation.next(topic.shares, other);
    if (!found) found = topic.rotation.next(topic.shares, linked);
  }
  return found ? &lane_at(topic, *found) : nullptr;
}

send_batcher::lane& send_batcher::lane_at(topic_state& topic, std::size_t index) {
  auto*& known = topic.writable[index];
  if (known == nullptr) {
    known = &lane_of(topic, topic.view->write_queues[index]);
    known->writable = true;
  }
  return *known;
}

void send_batcher::place(topic_state& topic, outgoing send, std::span<const std::uint8_t> records) {
  const bool is_grouped = has_message_group(send);
  if (is_grouped)
    if (const auto pin = topic.pinned.find(send.choice->key); pin != topic.pinned.end())
      return gather(*pin->second, std::move(send), records);
  if (topic.view
      && (!topic.view->write_queues.empty() || (is_grouped && !topic.view->route.empty()))) {
    if (send.choice) {
      auto queue = chosen_queue(*send.choice, *topic.view);
      if (!queue) return finish(send, queue.error());
      return gather(lane_of(topic, *queue, is_grouped), std::move(send), records);
    }
    if (auto* next = next_lane(topic, {})) return gather(*next, std::move(send), records);
  }
  topic.unrouted.push_back({std::move(send), {records.begin(), records.end()}});
}

void send_batcher::gather(lane& to, outgoing send, std::span<const std::uint8_t> records) {
  if (send.left_in_doubt && repeat_where_stored(to, send, records)) return;
  if (to.sends.empty()) to.behind = last_number_;
  to.sends.add(std::move(send), records);
  list(to);
}

/// Puts a lane in its broker's turn. What cannot be sent now is listed again when that changes.
void send_batcher::list(lane& of) {
  if (of.empty()) return;
  if (!std::exchange(of.watched, true)) watched_.push_back(&of);
  if (of.listed) return;
  of.listed = true;
  of.broker->ready.push_back(&of);
}

// -- views --------------------------------------------------------------------------------------

void send_batcher::show(const topic_view& view, time_point now) {
  auto& topic = state_of(view.topic);
  std::vector<broker_name> lost;
  if (topic.view)
    for (const auto& [broker, handle] : topic.view->brokers)
      if (auto link = view.brokers.find(broker);
          link == view.brokers.end() || link->second != handle)
        lost.push_back(broker); // or it has another master now
  topic.view = view;
  show_lanes(topic);
  change_layout(topic);
  for (const auto& broker : lost)
    lose_broker(topic, broker, now);
  for (auto* one : watched_) {
    if (one->topic != &topic) continue;
    if (!one->link || !one->writable) // a chosen queue may be back before the deadline
      one->sends.take_unless(
        [](const outgoing& send) { return send.choice != nullptr; },
        [&](outgoing send, std::span<const std::uint8_t> records) {
          topic.unrouted.push_back({std::move(send), {records.begin(), records.end()}});
        });
    list(*one);
  }
  for (auto& held : std::exchange(topic.unrouted, {})) {
    if (says_topic_not_exist(topic.view))
      finish(held.send, view.send_error());
    else if (view.brokers.empty() && !held.send.choice) // `place` would only copy it
      topic.unrouted.push_back(std::move(held));
    else
      place(topic, std::move(held.send), held.records);
  }
}

send_batcher::lane& send_batcher::lane_of(topic_state& topic, const message_queue& queue,
                                          bool is_grouped) {
  auto i = topic.lanes.find({queue, is_grouped});
  if (i != topic.lanes.end()) return i->second;
  lane made{queue, send_lane{static_cast<std::size_t>(config_.batch_bytes_max)}};
  made.topic = &topic;
  made.layout = topic.layout;
  made.broker = &windows_[queue.broker];
  auto link = topic.view->brokers.find(queue.broker);
  if (link != topic.view->brokers.end()) made.link = link->second;
  made.where = destination(queue, *topic.view);
  return topic.lanes.emplace(std::pair{queue, is_grouped}, std::move(made)).first->second;
}

void send_batcher::show_lanes(topic_state& topic) {
  const auto& queues = topic.view->write_queues;
  auto link_to = [&](const broker_name& broker) {
    auto link = topic.view->brokers.find(broker);
    return link != topic.view->brokers.end() ? link->second : broker_handle{};
  };
  topic.shares.clear();
  for (std::size_t i = 0; i < queues.size(); ++i) {
    const auto& broker = queues[i].broker;
    if (topic.shares.empty() || topic.shares.back().broker != broker)
      topic.shares.push_back({{i, 0}, broker, &windows_[broker], link_to(broker)});
    ++topic.shares.back().count;
  }
  topic.writable.assign(queues.size(), nullptr);
  auto shown = queues.begin(); // both are sorted
  for (auto& [key, known] : topic.lanes) {
    const auto& [queue, is_grouped] = key;
    if (auto link = link_to(queue.broker); known.link != link) {
      known.link = link;
      known.rests = false; // that was the other one
      known.busy = caf::error{};
      known.broker->is_slave = false;
      known.broker->rests_until.reset();
    }
    known.where = destination(queue, *topic.view);
    while (shown != queues.end() && *shown < queue)
      ++shown;
    known.writable = !is_grouped && shown != queues.end() && *shown == queue;
    if (known.writable) topic.writable[static_cast<std::size_t>(shown - queues.begin())] = &known;
  }
}

void send_batcher::lose_broker(topic_state& topic, const broker_name& broker, time_point now) {
  std::vector<std::uint64_t> lost;
  for (const auto& [number, request] : flights_)
    if (request.to->topic == &topic && request.to->queue.broker == broker) lost.push_back(number);
  for (auto number : lost)
    keep_in_doubt(*land(number), now);
}

// -- requests -----------------------------------------------------------------------------------

bool send_batcher::can_send(const lane& of) const {
  if (of.empty() || !of.link || of.rests || of.broker->rests_until) return false;
  if (of.broker->is_slave && of.broker->in_flight > 0) return false;
  if (of.is_outdated && of.again.empty()) return false;
  if (of.in_flight == 0) return true;
  // Repetitions leave one by one, so that they keep their order whatever the answers are.
  if (!of.again.empty() || of.keeps_order) return false;
  return of.in_flight
         < of.broker->depth + (of.sends.has_full_batch() ? batches_in_flight_max - 1 : 0);
}

/// Whether so few sends should go while others are under way to their broker. Only where more will
/// come: a lane that is not being filled waits for nobody. And only for requests that left before,
/// so that it ends with their answers, whatever goes on to be sent. Pre: `can_send(of)`.
bool send_batcher::is_worth_a_request(const lane& of) const {
  assert(can_send(of));
  if (&of != of.topic->filling || !of.again.empty()) return true;
  std::size_t under_way = 0;
  for (const auto& [number, request] : flights_) // a few a broker
    if (number <= of.behind && request.to->topic == of.topic && request.to->broker == of.broker)
      under_way += request.content.open;
  return of.sends.newest_count() * under_way_for_one * static_cast<std::size_t>(of.broker->depth)
         >= under_way;
}

std::vector<send_batcher::batch> send_batcher::take_batches() {
  for (auto* one : std::exchange(outdated_, {}))
    has_unknown_sends(*one) ? outdated_.push_back(one) : place_groups_again(*one);
  auto batches = std::exchange(probes_, {});
  for (auto& [name, window] : windows_) {
    std::vector<lane*> too_few; // to be looked at again in the next round
    while (window.in_flight < requests_in_flight_max * window.depth && !window.ready.empty()) {
      auto* next = window.ready.front();
      window.ready.pop_front();
      next->listed = false;
      if (!can_send(*next)) continue;
      if (!is_worth_a_request(*next)) {
        too_few.push_back(next);
        continue;
      }
      batches.push_back(make_batch(*next));
      list(*next);
    }
    for (auto* one : too_few)
      list(*one);
  }
  return batches;
}

/// What leaves next for a queue. Pre: not empty.
parcel send_batcher::next_parcel(lane& of) {
  assert(!of.again.empty() || !of.sends.empty());
  if (of.again.empty()) {
    auto waiting = of.sends.take();
    return {byte_block{std::move(waiting.drafts)}, std::move(waiting.sends)};
  }
  auto runs = std::move(of.again.front()).split(of.again.front().sends.size());
  of.again.pop_front();
  std::move(runs.rbegin(), runs.rend() - 1, std::front_inserter(of.again));
  return std::move(runs.front());
}

send_batcher::batch send_batcher::make_batch(lane& of) {
  auto content = next_parcel(of);
  batch result;
  result.number = ++last_number_;
  if (content.number == 0) content.number = result.number;
  result.broker = of.link;
  auto& request = result.request;
  request.producer_group = {config_.producer_group};
  request.topic = of.queue.topic;
  request.queue = of.queue.id;
  request.count = 0;
  of.keeps_order = false;
  auto earliest_deadline = time_point::max();
  for (const auto& send : content.sends) {
    earliest_deadline = std::min(earliest_deadline, send.deadline);
    request.count += send.count;
    of.keeps_order |= send.choice != nullptr && send.holds_room && config_.block_when_full;
    if (has_message_group(send)) request.layout = of.layout;
  }
  of.keeps_order |= request.layout != 0;
  request.wait_store = content.sends.front().wait_store;
  request.half = content.sends.front().half;
  request.drafts = content.drafts;
  request.repeated = content.lost_at.has_value();
  ++of.in_flight;
  ++of.broker->in_flight;
  flights_.emplace(result.number, flight{&of, std::move(content), {}, earliest_deadline});
  return result;
}

std::optional<send_batcher::flight> send_batcher::land(std::uint64_t number) {
  auto i = flights_.find(number);
  if (i == flights_.end()) return std::nullopt; // given up before
  auto result = std::move(i->second);
  flights_.erase(i);
  --result.to->in_flight;
  // With nothing under way it is worth another try.
  if (--result.to->broker->in_flight == 0) heard_from(*result.to->broker);
  list(*result.to);
  return result;
}

void send_batcher::heard_from(broker_window& broker) {
  broker.unanswered_since.reset();
  broker.silent = false;
}

/// What waited for the answer of the one request may follow.
void send_batcher::found_master(broker_window& broker) {
  if (!std::exchange(broker.is_slave, false)) return;
  for (auto* one : watched_)
    if (one->broker == &broker) list(*one);
}

// -- questions ----------------------------------------------------------------------------------

const topic_view* send_batcher::view(const topic_name& topic) const {
  auto i = topics_.find(topic);
  return i == topics_.end() || !i->second.view ? nullptr : &*i->second.view;
}

std::map<broker_name, broker_handle> send_batcher::brokers() const {
  std::map<broker_name, broker_handle> result;
  for (const auto& [name, topic] : topics_)
    if (topic.view) result.insert(topic.view->brokers.begin(), topic.view->brokers.end());
  return result;
}

} // namespace cafmq
