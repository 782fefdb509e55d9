#include "actors/client/consumer/consumer_state_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/client/absent_topic.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/sender_actor.hpp"

namespace cafmq::consuming {

namespace {

/// A timer keeps its actor in memory until it fires, so none is set for longer than this.
constexpr std::chrono::milliseconds sleep_max{1'000};
/// While a leader changes, its route is asked for at most this often.
constexpr std::chrono::milliseconds refresh_interval{100};

broker_handle slave_in(const topic_view& view, const broker_name& broker, std::int64_t id) {
  const auto slaves = view.slaves.find(broker);
  if (slaves == view.slaves.end()) return {};
  const auto found = slaves->second.find(id);
  return found == slaves->second.end() ? broker_handle{} : found->second;
}

bool is_watched_for_links(const consumer_machine& machine, const topic_name& topic) {
  return topic == topic_of_all_brokers() && std::ranges::count(machine.topics(), topic) == 0;
}

} // namespace

void consumer_state::start() {
  outages.emplace(client_role::consumer, parts.config.consumer_group);
  listeners.open(*this);
  program.open(*this);
  if (parts.listener) self->monitor(parts.listener);
  if (parts.config.model != message_model::broadcasting || !parts.local_offsets)
    return start_from({});
  make_request(self, parts.local_offsets, caf::infinite,
               load_local_offsets{{parts.config.consumer_group}, parts.id})
    .then([this](const local_offsets& kept) { start_from(kept.positions); },
          [this](const caf::error& why) {
            log::warn("local-offsets-lost", sentence(why), "; it starts at the first message");
            start_from({}, consume_from::first_offset); // the end would skip what it has missed
          });
}

void consumer_state::start_from(const std::vector<consumed_position>& kept,
                                std::optional<consume_from> from) {
  machine->start(kept, now(), from);
  for (const auto& topic : machine->topics())
    watch(topic);
  pump();
}

void consumer_state::watch(const topic_name& topic) {
  if (views.try_emplace(topic).second) self->send(parts.client, watch_topic{topic, false});
}

void consumer_state::show(const topic_view& view) {
  const auto former = std::exchange(views[view.topic], view);
  const bool is_for_links = is_watched_for_links(*machine, view.topic);
  if (!is_for_links && !machine->is_retry_topic(view.topic)) {
    outages->show(view, now());
    if (is_absent(view) && std::ranges::count(machine->topics(), view.topic) > 0)
      watch(topic_of_all_brokers());
  }
  for (const auto& [broker, handle] : view.readers) {
    link(broker, handle);
    const auto master = view.brokers.find(broker);
    const bool is_master = master != view.brokers.end() && master->second == handle;
    machine->served_by(broker, is_master ? server_role::master : server_role::stand_in, now());
  }
  for (const auto& [broker, slaves] : former.slaves)
    for (const auto& [id, handle] : slaves)
      if (slave_in(view, broker, id) != handle) machine->slave_lost(broker, id, now());
  if (!is_for_links) machine->topic_queues(view.topic, view.read_queues, now());
  program.shown(view);
  pump();
}

/// A broken link was announced by its monitor, before the new one was shown.
void consumer_state::link(const broker_name& broker, const broker_handle& handle) {
  auto known = links.find(broker);
  if (known != links.end() && known->second == handle) return;
  if (known != links.end()) {
    self->demonitor(known->second.address());
    former_links.push_back(known->second.address());
    machine->link_down(broker, now());
  }
  std::erase_if(former_links, [&](const caf::actor_addr& one) {
    return one == handle.address() || !caf::actor_cast<caf::strong_actor_ptr>(one);
  });
  links.insert_or_assign(broker, handle);
  self->monitor(handle);
  machine->link_up(broker, now());
  program.linked(broker, handle);
}

/// A remoting link makes assignments itself, and goes on after it is replaced. Its offsets are
/// those of a former master, and its revisions cannot be compared with the present link's.
void consumer_state::assigned(const queue_assignment& assignment) {
  const auto sender = sender_address(self);
  if (std::find(former_links.begin(), former_links.end(), sender) != former_links.end()) return;
  machine->assigned(assignment, now());
  pump();
}

broker_handle consumer_state::server_of(const ask_about_queue& question) const {
  const auto& queue = question.queue;
  if (question.slave != 0) {
    const auto view = views.find(queue.topic);
    return view == views.end() ? broker_handle{}
                               : slave_in(view->second, queue.broker, question.slave);
  }
  const auto link = links.find(queue.broker);
  return link == links.end() ? broker_handle{} : link->second;
}

bool consumer_state::is_turned_away(const broker_name& broker, const caf::error& why) {
  if (code_of(why) != errc::is_slave) return false;
  if (now() < next_refresh) return true;
  next_refresh = now() + refresh_interval;
  for (const auto& [topic, view] : views) {
    if (!view.readers.contains(broker)) continue;
    self->send(parts.client, refresh_topic{topic}); // it counts for all topics of the broker
    break;
  }
  return true;
}

void consumer_state::lost(const caf::actor_addr& who, const caf::error& reason) {
  if (parts.listener && who == parts.listener.address()) {
    if (reason)
      log::warn("listener-died", "the listener of group ",
                log::as{"group", parts.config.consumer_group}, " died, so the consumer closes");
    parts.listener = nullptr;
    if (!exit_reason) exit_reason = reason;
    machine->close(now()); // first, so that nothing is delivered anew
    machine->abandon_deliveries(now());
  }
  for (auto i = links.begin(); i != links.end(); ++i) {
    if (i->second.address() != who) continue;
    machine->link_down(i->first, now());
    links.erase(i);
    break;
  }
  pump();
}

void consumer_state::pump() {
  for (auto effects = machine->take_effects(); !effects.empty(); effects = machine->take_effects())
    for (auto& effect : effects)
      std::visit([this](auto& what) { carry_out(what); }, effect);
  auto wanted = std::min({machine->next_tick(), program.next_deadline(), outages->next_tick(),
                          listeners.next_deadline()});
  if (wanted >= armed) return;
  auto moment = std::min<time_point>(wanted, now() + sleep_max);
  if (moment >= armed) return;
  armed = moment;
  self->delayed_send(self, std::max<caf::timespan>(moment - now(), caf::timespan{0}),
                     consumer_tick{});
}

void consumer_state::tick() {
  auto moment = now();
  if (moment < armed) return; // an earlier timer that was overtaken
  armed = time_point::max();
  if (moment >= machine->next_tick()) machine->tick(moment);
  program.tick();
  listeners.expire();
  if (parts.look) parts.look();
  for (const auto& event : outages->tick(moment))
    parts.tell(event);
  pump();
}

consumer_status consumer_state::status() const {
  auto result = machine->status();
  for (const auto& [topic, view] : views)
    if (result.problem.empty() && view.problem != 0 && !machine->is_retry_topic(topic)
        && !is_watched_for_links(*machine, topic))
      result.problem = view.problem_sentence;
  if (result.problem.empty()) result.problem = machine->trouble(now());
  return result;
}

void consumer_state::stop(caf::error reason) {
  if (std::exchange(has_exit_message, true)) return quit(std::move(reason));
  if (!exit_reason) exit_reason = std::move(reason);
  machine->close(now());
  pump();
}

void consumer_state::carry_out(report& line) {
  line.facts.push_back({"group", parts.config.consumer_group});
  log::write(line);
}

void consumer_state::carry_out(consumer_done& end) {
  closed = consumer_closed{end.running_listeners};
  quit_when_saved();
}

void consumer_state::quit_when_saved() {
  if (closed && saves_in_flight == 0) quit(exit_reason);
}

void consumer_state::quit(caf::error reason) {
  for (const auto& [topic, view] : views)
    self->send(parts.client, unwatch_topic{topic});
  for (const auto& [broker, handle] : links)
    self->demonitor(handle.address());
  parts = {}; // its ports may own what a successor needs
  program.closed(closed.value_or(consumer_closed{}));
  self->quit(std::move(reason));
}

} // namespace cafmq::consuming
