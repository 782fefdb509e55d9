#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "messages/admin.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

using remoting::request_fields;
using remoting::response_code;
using remoting::topic_in;

void show_topic(session_pointer self, const command& request, const answer_slip& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  ask_broker<topic_configs>(self, to, get_topic_configs{*topic}, [=](const topic_configs& found) {
    answer(self, to, {}, remoting::topic_body(found.topics.front()));
  });
}

void show_stats(session_pointer self, const command& request, const answer_slip& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  const broker_name broker{self->state.parts->facts.broker};
  ask_broker<topic_stats>(self, to, get_topic_stats{*topic},
                          [=, name = *topic](const topic_stats& found) {
                            answer(self, to, {}, remoting::stats_body(found, name, broker));
                          });
}

void show_broker(session_pointer self, const command&, const answer_slip& to) {
  ask_broker<broker_status>(self, to, get_broker_status{}, [=](const broker_status& found) {
    answer(self, to, {}, remoting::runtime_body(found, self->state.parts->clock()));
  });
}

void show_settings(session_pointer self, const command&, const answer_slip& to) {
  const auto& settings = self->state.parts->settings;
  const auto* version = R"({"counter":1,"stateVersion":0,"timestamp":0})"; // they never change
  answer(self, to, {{}, {}, {{"version", version}}}, settings ? *settings : std::string{});
}

/// Who consumes a topic.
void show_groups_of_topic(session_pointer self, const command& request, const answer_slip& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  ask_broker<group_list>(self, to, list_groups{}, [=, name = *topic](const group_list& all) {
    std::vector<group_name> groups;
    for (const auto& group : all.groups)
      if (std::ranges::any_of(group.subscriptions,
                              [&](const subscription& one) { return one.topic == name; }))
        groups.push_back(group.group);
    answer(self, to, {}, remoting::groups_body(groups));
  });
}

void show_progress(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("consumerGroup")}};
  const std::string topic{fields.text_or("topic", {})};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const broker_name broker{self->state.parts->facts.broker};
  const auto show = [=](const group_description& found) {
    answer(self, to, {}, remoting::progress_body(found, topic, broker));
  };
  self->request(self->state.parts->broker, caf::infinite, describe_group{group})
    .then(show, [=](const caf::error& why) {
      if (cafmq::code_of(why) != errc::group_not_exist) return refuse(self, to, why);
      show({}); // it has consumed nothing
    });
}

void show_members(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("consumerGroup")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto show = [=](const group_description& found) {
    if (found.members.empty())
      return answer(self, to,
                    {response_code::consumer_not_online, "the group has no members here"});
    std::map<client_id, remoting::client_facts> clients;
    for (const auto& [client, entry] : self->state.parts->clients->clients)
      clients.emplace(client, remoting::client_facts{entry.address, entry.version});
    answer(self, to, {}, remoting::connections_body(found, clients));
  };
  self->request(self->state.parts->broker, caf::infinite, describe_group{group})
    .then(show, [=](const caf::error& why) {
      if (cafmq::code_of(why) != errc::group_not_exist) return refuse(self, to, why);
      show({});
    });
}

namespace {

/// How many messages `topic` has got lately, by the offsets that its queues had then.
void count_stored(session_pointer self, const topic_name& topic, const answer_slip& to) {
  struct counting {
    message_counts counts;
    std::size_t open = 0;
  };
  ask_broker<topic_stats>(self, to, get_topic_stats{topic}, [=](const topic_stats& stats) {
    constexpr std::pair<std::int64_t message_counts::*, wall_time_ms> spans[] = {
      {&message_counts::minute, 60'000},
      {&message_counts::hour, 3'600'000},
      {&message_counts::day, 86'400'000}};
    const auto sum = std::make_shared<counting>();
    sum->open = stats.queues.size() * std::size(spans);
    if (sum->open == 0) return answer(self, to, {}, remoting::counts_body({}));
    const auto finish_one = [=] {
      if (--sum->open == 0) answer(self, to, {}, remoting::counts_body(sum->counts));
    };
    const auto now = self->state.parts->clock();
    for (const auto& queue : stats.queues)
      for (const auto& [member, span] : spans)
        self
          ->request(self->state.parts->broker, caf::infinite,
                    search_offset{topic, queue.queue, now - span})
          .then(
            [=, counted = member, max = queue.bounds.max](const found_offset& found) {
              sum->counts.*counted += std::max<std::int64_t>(max - found.offset, 0);
              finish_one();
            },
            [=](const caf::error&) { finish_one(); }); // the topic has just lost this queue
  });
}

} // namespace

void show_counts(session_pointer self, const command& request, const answer_slip& to) {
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
  ask_broker<group_description>(
    self, to, describe_group{{key.substr(at + 1)}}, [=](const group_description& found) {
      const auto counts = found.consumed.find({key.substr(0, at)});
      answer(
        self, to, {},
        remoting::counts_body(counts == found.consumed.end() ? message_counts{} : counts->second));
    });
}

void show_all_topics(session_pointer self, const command&, const answer_slip& to) {
  ask_broker<topic_configs>(self, to, get_topic_configs{}, [=](const topic_configs& found) {
    answer(self, to, {}, remoting::all_topics_body(found.topics));
  });
}

namespace {

/// Topics that brokers make for themselves (RocketMQ: TopicValidator.java).
bool is_made_by_brokers(const topic_name& topic, const session_facts& facts) {
  constexpr std::string_view names[] = {auto_create_topic_key, "BenchmarkTest",
                                        "OFFSET_MOVED_EVENT",  "SELF_TEST_TOPIC",
                                        "SCHEDULE_TOPIC_XXXX", "TRANS_CHECK_MAX_TIME_TOPIC"};
  const std::string_view name{topic.value};
  return name == facts.cluster || name == facts.broker || name.starts_with("RMQ_SYS_")
         || name.starts_with("rmq_sys_") || name.ends_with(reply_topic_suffix)
         || std::ranges::find(names, name) != std::end(names);
}

} // namespace

void show_system_topics(session_pointer self, const command&, const answer_slip& to) {
  ask_broker<topic_configs>(self, to, get_topic_configs{}, [=](const topic_configs& found) {
    std::vector<topic_name> topics;
    for (const auto& one : found.topics)
      if (is_made_by_brokers(one.topic, self->state.parts->facts)) topics.push_back(one.topic);
    answer(self, to, {}, remoting::topics_body(topics));
  });
}

/// A group that nobody knows is made, as Apache's brokers do it.
void show_group(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("group")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<group_updated>(self, to, update_group{group}, [=](const group_updated& found) {
    answer(self, to, {}, remoting::group_body(group, found.settings));
  });
}

namespace {

/// Asks the broker about each consumer group, and gives all replies to `go_on`. A group that has
/// gone meanwhile is left out.
template <class Reply, class Request, class GoOn>
void ask_about_groups(session_pointer self, const answer_slip& to, GoOn go_on) {
  struct answers {
    std::map<group_name, Reply> all;
    std::size_t open = 1;
  };
  ask_broker<group_list>(self, to, list_groups{}, [=](const group_list& groups) {
    const auto found = std::make_shared<answers>();
    const auto finish_one = [=] {
      if (--found->open == 0) go_on(found->all);
    };
    for (const auto& one : groups.groups) {
      if (!one.consumers) continue;
      ++found->open;
      self->request(self->state.parts->broker, caf::infinite, Request{one.group})
        .then(
          [=, group = one.group](const Reply& reply) {
            found->all.emplace(group, reply);
            finish_one();
          },
          [=](const caf::error&) { finish_one(); });
    }
    finish_one();
  });
}

} // namespace

void show_all_groups(session_pointer self, const command&, const answer_slip& to) {
  ask_about_groups<group_updated, update_group>(
    self, to, [=](const std::map<group_name, group_updated>& found) {
      std::map<group_name, group_settings> groups;
      for (const auto* name : {"TOOLS_CONSUMER", "SELF_TEST_C_GROUP", "CID_RMQ_SYS_TRANS"})
        groups[{name}]; // tools take an empty list for a fault
      for (const auto& [group, reply] : found)
        groups[group] = reply.settings;
      answer(self, to, {}, remoting::all_groups_body(groups));
    });
}

void show_all_progress(session_pointer self, const command&, const answer_slip& to) {
  ask_about_groups<group_description, describe_group>(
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
void look_at_group(session_pointer self, const command& request, const answer_slip& to,
                   GoOn go_on) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("group")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<group_description>(self, to, describe_group{group}, go_on);
}

} // namespace

void show_topics_of_group(session_pointer self, const command& request, const answer_slip& to) {
  look_at_group(self, request, to, [=](const group_description& found) {
    std::set<topic_name> topics;
    for (const auto& one : found.queues)
      if (one.committed.value >= 0) topics.insert(one.queue.topic);
    answer(self, to, {}, remoting::topics_body({topics.begin(), topics.end()}));
  });
}

void show_subscription(session_pointer self, const command& request, const answer_slip& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  look_at_group(self, request, to, [=, name = *topic](const group_description& found) {
    answer(self, to, {}, remoting::subscription_body(found, name));
  });
}

void show_time_span(session_pointer self, const command& request, const answer_slip& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  look_at_group(self, request, to, [=, name = *topic](const group_description& group) {
    ask_broker<topic_stats>(self, to, get_topic_stats{name}, [=](const topic_stats& stats) {
      const auto& parts = *self->state.parts;
      answer(self, to, {},
             remoting::time_span_body(group, stats, name, {parts.facts.broker}, parts.clock()));
    });
  });
}

} // namespace cafmq::gateway
