#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/admin.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

using remoting::request_fields;
using remoting::response_code;
using remoting::topic_in;

namespace {

/// Like `ask_broker`, for a part of a view of the whole broker.
template <class Request, class GoOn>
void inspect_part(session_pointer self, const request_context& to, Request request, GoOn go_on) {
  self->state.broker.inspect(to.who, std::move(request), std::move(go_on), refusal{self, to});
}

} // namespace

void show_topic(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  ask_broker(self, to, get_topic_configs{*topic}, [=](const topic_configs& found) {
    answer(self, to, {}, remoting::topic_body(found.topics.front()));
  });
}

void show_stats(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  const broker_name broker{self->state.parts->facts.broker};
  ask_broker(self, to, get_topic_stats{*topic}, [=, name = *topic](const topic_stats& found) {
    answer(self, to, {}, remoting::stats_body(found, name, broker));
  });
}

void show_broker(session_pointer self, const command&, const request_context& to) {
  ask_broker(self, to, get_broker_status{}, [=](const broker_status& found) {
    answer(self, to, {}, remoting::runtime_body(found, self->state.parts->clock()));
  });
}

void show_settings(session_pointer self, const command&, const request_context& to) {
  if (!is_permitted(self, to, inspect_broker{})) return;
  const auto& settings = self->state.parts->settings;
  const auto* version = R"({"counter":1,"stateVersion":0,"timestamp":0})"; // they never change
  answer(self, to, {{}, {}, {{"version", version}}}, settings ? *settings : std::string{});
}

/// Who consumes a topic, or has: tools find the lag of a stopped group this way.
void show_groups_of_topic(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  ask_broker(self, to, list_groups{}, [=, name = *topic](const group_list& all) {
    std::vector<group_name> groups;
    const auto is_named = [&](const auto& one) { return one.topic == name; };
    for (const auto& group : all.groups)
      if (std::ranges::any_of(group.subscriptions, is_named)
          || std::ranges::any_of(group.topics, is_named))
        groups.push_back(group.group);
    answer(self, to, {}, remoting::groups_body(groups));
  });
}

void show_progress(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("consumerGroup")}};
  const std::string topic{fields.text_or("topic", {})};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const broker_name broker{self->state.parts->facts.broker};
  const auto show = [=](const group_description& found) {
    answer(self, to, {}, remoting::progress_body(found, topic, broker));
  };
  self->state.broker.request(to.who, describe_group{group}, show, [=](const caf::error& why) {
    if (cafmq::code_of(why) != errc::group_not_exist) return refuse(self, to, why);
    show({}); // it has consumed nothing
  });
}

void show_members(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("consumerGroup")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto show = [=](const group_description& found) {
    if (found.members.empty())
      return answer(self, to,
                    {response_code::consumer_not_online, "the group has no members here"});
    std::map<client_id, remoting::client_facts> clients;
    for (const auto& [client, entry] : self->state.parts->clients->all())
      clients.emplace(client, remoting::client_facts{entry.address, entry.version});
    answer(self, to, {}, remoting::connections_body(found, clients));
  };
  self->state.broker.request(to.who, describe_group{group}, show, [=](const caf::error& why) {
    if (cafmq::code_of(why) != errc::group_not_exist) return refuse(self, to, why);
    show({});
  });
}

namespace {

/// How many messages `topic` has got lately, by the offsets that its queues had then.
void count_stored(session_pointer self, const topic_name& topic, const request_context& to) {
  inspect_part(self, to, get_topic_stats{topic}, [=](const topic_stats& stats) {
    constexpr std::pair<std::int64_t message_counts::*, wall_time_ms> spans[] = {
      {&message_counts::minute, 60'000},
      {&message_counts::hour, 3'600'000},
      {&message_counts::day, 86'400'000}};
    const auto sum = std::make_shared<message_counts>();
    // An error means that the topic has just lost a queue.
    const auto show = [=](const caf::error&) { answer(self, to, {}, remoting::counts_body(*sum)); };
    const countdown open{stats.queues.size() * std::size(spans), show};
    const auto now = self->state.parts->clock();
    for (const auto& queue : stats.queues)
      for (const auto& [member, span] : spans)
        self->state.broker.inspect(
          to.who, search_offset{topic, queue.queue, now - span},
          [=, counted = member, max = queue.bounds.max](const found_offset& found) {
            (*sum).*counted += std::max<std::int64_t>(max - found.offset, 0);
            open.finish();
          },
          open);
  });
}

} // namespace

void show_counts(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const auto name = fields.text("statsName");
  const std::string key{fields.text("statsKey")};
  if (fields.problem()) return refuse(self, to, fields.problem());
  if (name == "TOPIC_PUT_NUMS") return count_stored(self, {key}, to);
  const auto at = key.find('@');
  if (name != "GROUP_GET_NUMS" || at == std::string::npos)
    return answer(self, to,
                  {response_code::system_error, "this broker counts TOPIC_PUT_NUMS by topic and "
                                                "GROUP_GET_NUMS by topic@group, not "
                                                  + std::string{name} + " of " + key});
  inspect_part(self, to, describe_group{{key.substr(at + 1)}}, [=](const group_description& found) {
    const auto counts = found.consumed.find({key.substr(0, at)});
    answer(
      self, to, {},
      remoting::counts_body(counts == found.consumed.end() ? message_counts{} : counts->second));
  });
}

void show_all_topics(session_pointer self, const command&, const request_context& to) {
  ask_broker(self, to, get_topic_configs{}, [=](const topic_configs& found) {
    answer(self, to, {}, remoting::all_topics_body(found.topics));
  });
}

void show_system_topics(session_pointer self, const command&, const request_context& to) {
  ask_broker(self, to, get_topic_configs{}, [=](const topic_configs& found) {
    std::vector<topic_name> topics;
    const auto& facts = self->state.parts->facts;
    for (const auto& one : found.topics)
      if (is_system_topic(one.topic, {facts.cluster}, {facts.broker})) topics.push_back(one.topic);
    answer(self, to, {}, remoting::topics_body(topics));
  });
}

void show_group(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("group")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto show = [=](const group_updated& found) {
    answer(self, to, {}, remoting::group_body(group, found.settings));
  };
  self->state.broker.read_settings(to.who, group, show, refusal{self, to});
}

namespace {

/// Asks the broker about each consumer group, and gives all replies to `go_on`. A group that has
/// gone meanwhile is left out.
template <class Reply, class GoOn>
void ask_about_groups(session_pointer self, const request_context& to, GoOn go_on) {
  ask_broker(self, to, list_groups{}, [=](group_list& list) {
    std::erase_if(list.groups, [](const group_summary& one) { return !one.consumers; });
    const auto found = std::make_shared<std::map<group_name, Reply>>();
    const countdown open{list.groups.size(), [=](const caf::error&) { go_on(*found); }};
    for (const auto& one : list.groups) {
      const auto add = [=, group = one.group](const Reply& reply) {
        found->emplace(group, reply);
        open.finish();
      };
      if constexpr (std::is_same_v<Reply, group_updated>)
        self->state.broker.read_settings(to.who, one.group, add, open);
      else
        self->state.broker.inspect(to.who, describe_group{one.group}, add, open);
    }
  });
}

} // namespace

void show_all_groups(session_pointer self, const command&, const request_context& to) {
  ask_about_groups<group_updated>(self, to, [=](const std::map<group_name, group_updated>& found) {
    std::map<group_name, group_settings> groups;
    for (const auto* name : {"TOOLS_CONSUMER", "SELF_TEST_C_GROUP", "CID_RMQ_SYS_TRANS"})
      groups[{name}]; // tools take an empty list for a fault
    for (const auto& [group, reply] : found)
      groups[group] = reply.settings;
    answer(self, to, {}, remoting::all_groups_body(groups));
  });
}

void show_all_progress(session_pointer self, const command&, const request_context& to) {
  ask_about_groups<group_description>(
    self, to, [=](const std::map<group_name, group_description>& found) {
      std::vector<group_description> groups;
      for (const auto& [group, reply] : found)
        groups.push_back(reply);
      const auto& facts = self->state.parts->facts;
      answer(self, to, {}, remoting::lags_body(groups, facts.broker, facts.broker));
    });
}

namespace {

/// What is known of the group that a request names.
template <class GoOn>
void look_at_group(session_pointer self, const command& request, const request_context& to,
                   GoOn go_on) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("group")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  inspect_part(self, to, describe_group{group}, go_on);
}

} // namespace

void show_topics_of_group(session_pointer self, const command& request, const request_context& to) {
  look_at_group(self, request, to, [=](const group_description& found) {
    std::set<topic_name> topics;
    for (const auto& one : found.queues)
      if (one.committed.value >= 0) topics.insert(one.queue.topic);
    answer(self, to, {}, remoting::topics_body({topics.begin(), topics.end()}));
  });
}

void show_subscription(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  look_at_group(self, request, to, [=, name = *topic](const group_description& found) {
    answer(self, to, {}, remoting::subscription_body(found, name));
  });
}

void show_time_span(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  look_at_group(self, request, to, [=, name = *topic](const group_description& group) {
    inspect_part(self, to, get_topic_stats{name}, [=](const topic_stats& stats) {
      const auto& parts = *self->state.parts;
      answer(self, to, {},
             remoting::time_span_body(group, stats, name, {parts.facts.broker}, parts.clock()));
    });
  });
}

} // namespace cafmq::gateway
