#include "runtime/testing/scenario/traffic/program_deliveries.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "actors/rules/name_rules.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "messages/names.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

member_role& member_of(observed_client& client) { return std::get<member_role>(client.role.does); }
const member_role& member_of(const observed_client& client) {
  return std::get<member_role>(client.role.does);
}

} // namespace

program_deliveries::program_deliveries(const story& of, const std::vector<call_moment>& timeline,
                                       story_time end)
    : scenario_(of) {
  for (const auto& [at, call, is_response, life] : timeline) {
    if (life != nullptr) {
      // The relay may read the last commits of a process after its exit.
      if (life->what == happening::started) end_process(programs_[life->who]);
      programs_[life->who].last_change = life;
    } else if (!call->group.empty() && !is_tools_group({call->group})) {
      is_response ? take_response(*call, at) : take_request(*call, at);
    }
  }
  for (auto& program : programs_ | std::views::values)
    end_process(program);
  find_former_consumers(end);
}

void program_deliveries::take_request(const client_call& call, story_time at) {
  const auto& topic =
    call.what == client_call::kind::subscribe ? call.wanted.topic.value : call.place.topic;
  const bool is_of_retries = is_retry_topic({topic});
  switch (call.what) {
    using enum client_call::kind;
    case subscribe:
      group_of(call).is_broadcast |= call.is_broadcast;
      if (!is_of_retries)
        member_of(this->subscribe(call, call.wanted, at).client).in_order |= call.is_ordered;
      return;
    case lock:
    case pop:
      if (!is_of_retries)
        member_of(consumer_of(call, topic, at).client).in_order |=
          call.what == lock || call.is_ordered || type_of_topic(scenario_, topic) == "FIFO";
      return;
    case pull:
    case commit: return advance(call, at);
    case release: return this->release(call);
    case give_back: return this->give_back(call, at);
    case acknowledge:
    case postpone:
      if (auto* one = popped_by(call); one != nullptr && one->outcome != happening::consumed) {
        one->outcome = call.what == acknowledge ? happening::consumed : happening::failed;
        one->ended = at;
      }
      return;
    default: return;
  }
}

void program_deliveries::take_response(const client_call& call, story_time at) {
  if (call.what == client_call::kind::locate) return skip_to(call);
  const bool is_pop = call.what == client_call::kind::pop;
  if (!is_pop && call.what != client_call::kind::pull) return;
  for (const auto& message : call.messages) {
    const auto& place = message.place;
    auto& to = consumer_of(call, message.topic, at);
    // The broker may filter by the tags of another member. The client then discards the message.
    if (const auto wanted = subscription_of(member_of(to.client));
        wanted.type == expression_type::tag && !is_retry_topic({place.topic})
        && !selects_message(wanted, message.properties))
      continue;
    auto* added = &deliveries_.emplace_back(delivery{&to, &call, &message, at, is_pop});
    if (is_pop) {
      group_of(call).popped[{place.topic, place.queue, place.offset}].push_back(added);
      continue;
    }
    auto& queue = queue_of(call);
    queue.uncommitted.push_back(added);
    if (queue.last_pull == &call) queue.unconfirmed.push_back(added);
  }
}

program_deliveries::consumer&
program_deliveries::subscribe(const client_call& call, const subscription& wanted, story_time at) {
  auto& group = group_of(call);
  member_role role{.group = call.group, .topic = wanted.topic.value};
  if (!wanted.expression.empty())
    (wanted.type == expression_type::tag ? role.tags : role.filter) = wanted.expression;
  const auto is_sibling = [&](const consumer& one) {
    return one.client.program == call.program && member_of(one.client).group == role.group
           && member_of(one.client).topic == role.topic;
  };
  auto known = std::ranges::find_if(consumers_, [&](const consumer& one) {
    return is_sibling(one) && subscription_of(member_of(one.client)) == subscription_of(role);
  });
  if (known == consumers_.end()) {
    auto name = call.program + "/" + role.group + "/" + role.topic;
    if (const auto earlier = std::ranges::count_if(consumers_, is_sibling); earlier > 0)
      name += "/" + std::to_string(earlier + 1);
    const bool is_selective =
      type_of_topic(scenario_, role.topic) == "LITE" || is_compacted(scenario_, role.topic);
    consumers_.push_back({{.role = {.name = name, .does = role},
                           .program = call.program,
                           .from = at,
                           .is_selective = is_selective}});
    known = std::prev(consumers_.end());
  }
  member_of(known->client).broadcasting = group.is_broadcast;
  known->last_seen = at;
  return *(group.consumers[role.topic] = &*known);
}

program_deliveries::consumer&
program_deliveries::consumer_of(const client_call& call, const std::string& topic, story_time at) {
  auto* known = group_of(call).consumers[topic];
  if (known == nullptr) {
    known = &subscribe(call, {{topic}}, at);
    known->client.is_selective = true;
  }
  known->last_seen = at;
  return *known;
}

program_deliveries::queue_state& program_deliveries::queue_of(const client_call& call) {
  return group_of(call).queues[{call.place.topic, call.place.broker, call.place.queue}];
}

/// A broadcasting consumer commits nothing.
void program_deliveries::advance(const client_call& call, story_time at) {
  auto& queue = queue_of(call);
  const auto is_passed = [&](const delivery* one) {
    return one->message->place.offset < call.place.offset;
  };
  for (auto* one : queue.unconfirmed)
    one->is_received |= is_passed(one);
  if (call.what == client_call::kind::pull) {
    queue.unconfirmed.clear();
    queue.last_pull = &call;
    if (!group_of(call).is_broadcast) return;
  }
  for (auto* one : queue.uncommitted)
    if (is_passed(one) && one->outcome == happening::begun) {
      one->outcome = happening::consumed;
      one->ended = at;
    }
  std::erase_if(queue.uncommitted, is_passed);
}

/// A client that learns of a later committed offset goes on from there. Its next pull then does not
/// show that it has taken the last one, unless that was answered while it asked.
void program_deliveries::skip_to(const client_call& located) {
  auto& queue = queue_of(located);
  if (queue.last_pull == nullptr || queue.last_pull->place.offset >= located.place.offset) return;
  if (queue.last_pull->ended < located.at) queue.unconfirmed.clear();
  queue.last_pull = nullptr;
}

void program_deliveries::release(const client_call& call) {
  if (call.place.offset >= 0) {
    if (auto* one = popped_by(call)) one->is_received = false;
    return;
  }
  const auto* named = call.place.topic.empty() ? nullptr : &queue_of(call);
  for (auto& queue : group_of(call).queues | std::views::values) {
    if (named != nullptr && named != &queue) continue;
    queue.unconfirmed.clear();
    for (auto* one : queue.uncommitted)
      one->is_received = one->outcome == happening::failed;
  }
}

program_deliveries::delivery* program_deliveries::popped_by(const client_call& call) {
  const auto& place = call.place;
  for (auto* one :
       group_of(call).popped[{place.topic, place.queue, place.offset}] | std::views::reverse)
    if (const auto& broker = one->message->place.broker;
        broker == place.broker || broker.empty() || place.broker.empty())
      return one;
  return nullptr;
}

void program_deliveries::give_back(const client_call& call, story_time at) {
  for (const auto& returned : call.messages) {
    delivery* newest = nullptr;
    for (const auto& [place, queue] : group_of(call).queues)
      for (auto* one : queue.uncommitted)
        if ((returned.id.empty() ? one->message->position == returned.position
                                 : one->message->id == returned.id)
            && (newest == nullptr || one->at >= newest->at))
          newest = one;
    if (newest == nullptr) continue;
    newest->is_received = true;
    newest->outcome = happening::failed;
    newest->ended = at;
  }
}

/// At a clean stop, CafMQ's client commits every message that a listener has got. Any client may
/// drop the responses to its last pops.
void program_deliveries::end_process(program_state& program) {
  const auto* last = program.last_change;
  const bool is_clean = last != nullptr && last->what == happening::stopped && last->text.empty();
  for (auto& group : program.groups | std::views::values) {
    for (auto& queue : group.queues | std::views::values) {
      for (auto* one : queue.uncommitted)
        if (is_clean && one->call->is_from_cafmq && one->outcome == happening::begun)
          one->is_received = false;
      queue.unconfirmed.clear();
      queue.uncommitted.clear();
    }
    const auto popped = std::exchange(group.popped, {});
    story_time last_settled{0};
    for (const auto* one : popped | std::views::values | std::views::join)
      if (one->outcome != happening::begun) last_settled = std::max(last_settled, one->at);
    for (auto* one : popped | std::views::values | std::views::join)
      if (is_clean && one->outcome == happening::begun && one->at >= last_settled)
        one->is_received = false;
  }
}

void program_deliveries::find_former_consumers(story_time end) {
  for (auto& [client, last_seen] : consumers_) {
    const auto* last = programs_[client.program].last_change;
    if (last != nullptr && last->what != happening::started && last->what < happening::frozen
        && last->at < end)
      client.until = last->at;
    for (const auto& other : consumers_)
      if (other.client.program == client.program && other.client.from > last_seen
          && member_of(other.client).group == member_of(client).group
          && member_of(other.client).topic == member_of(client).topic)
        client.until = last_seen;
  }
}

void program_deliveries::add_to(
  observed_traffic& observed, chronicle& run,
  const std::function<std::string(const wire_message&)>& name_of) const {
  for (const auto& one : consumers_)
    observed.clients.push_back(one.client);
  const auto key_of_delivery = [&](const delivery& one) {
    const auto& role = member_of(one.to->client);
    return std::tuple{role.group, role.broadcasting ? one.to : nullptr, name_of(*one.message)};
  };
  std::set<decltype(key_of_delivery(deliveries_.front()))> finished;
  for (const auto& one : deliveries_)
    if (one.is_received && one.outcome != happening::begun) finished.insert(key_of_delivery(one));
  for (const auto& one : deliveries_) {
    const auto key = key_of_delivery(one);
    const auto& name = std::get<2>(key);
    // If a commit has passed the only delivery, the client has had it after all.
    const bool counts =
      one.is_received || (one.outcome == happening::consumed && finished.insert(key).second);
    if (!counts || name.empty()) continue;
    const auto& who = one.to->client.role.name;
    const bool is_pop = one.call->what == client_call::kind::pop;
    run.events.push_back({one.at, happening::begun, who, name, one.message->place,
                          std::string{is_pop ? popped_text : ""}});
    if (one.outcome != happening::begun)
      run.events.push_back({one.ended, one.outcome, who, name, one.message->place});
  }
}

std::int64_t program_deliveries::position_of(const std::string& program, const std::string& group,
                                             message_place queue) const {
  const auto& queues = programs_.at(program).groups.at(group).queues;
  queue.offset = -1;
  const auto known = queues.find(queue);
  return known == queues.end() || known->second.last_pull == nullptr
           ? -1
           : known->second.last_pull->place.offset;
}

} // namespace cafmq::scenario
