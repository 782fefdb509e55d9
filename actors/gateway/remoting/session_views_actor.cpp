#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/admin.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/lag_report.hpp"
#include "messages/admin/settings.hpp"
#include "messages/lag_snapshot.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/remoting/static_topics.hpp"
#include "messages/remoting/status_bodies.hpp"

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

/// Empty: all.
std::set<topic_name> topics_named_in(const request_fields& fields) {
  std::set<topic_name> result;
  auto list = fields.text_or("topicList", {});
  if (list.empty()) list = fields.text_or("topic", {});
  while (!list.empty()) {
    const auto one = list.substr(0, list.find(';'));
    list.remove_prefix(std::min(one.size() + 1, list.size()));
    result.insert({std::string{one}});
  }
  return result;
}

/// Tools expect each queue of a topic, and the time of the last message where nothing waits.
void add_idle_queues(group_description& group, const topic_name& topic, const topic_stats& stats) {
  std::map<queue_id, queue_bounds> missing;
  for (const auto& [id, bounds] : stats.queues)
    missing.emplace(id, bounds);
  for (auto& one : group.queues) {
    if (one.queue.topic != topic) continue;
    const auto known = missing.extract(one.queue.id);
    if (!known.empty() && one.lag() == one.excluded)
      one.waiting_since = known.mapped().max_timestamp;
    if (one.committed.value <= 0) one.waiting_since = 0;
  }
  for (const auto& [id, bounds] : missing)
    group.queues.push_back({{topic, id}, {}, no_offset, bounds.max, bounds.min});
}

/// Tools subtract two offsets. A group can ask for its lag as their difference.
void filter_progress(group_description& group, const group_settings& settings) {
  const auto wanted = settings.attributes.find(filtered_progress_attribute);
  const bool is_wanted = wanted != settings.attributes.end() && wanted->second == "true";
  const auto history = decode_lane_history(settings.lane_history);
  const bool has_lanes = lane_in(settings) || !history.rules.empty() || !history.topics.empty();
  for (auto& one : group.queues)
    if (is_wanted)
      one.max.value -= std::exchange(one.excluded, 0);
    else if (has_lanes && one.max - one.first_ready() > one.excluded)
      one.excluded = 0; // those of other lanes may lie behind its unread messages
}

/// Tools add up the differences of all topics, so they do not get the backlog of one that no member
/// subscribes to.
void omit_dropped_topics(group_description& group) {
  const auto& subscribed = group.summary.subscriptions;
  if (group.members.empty()) return;
  std::set<topic_name> dropped;
  for (const auto& one : group.queues)
    if (one.excluded > 0 && !is_retry_topic(one.queue.topic)
        && std::ranges::count(subscribed, one.queue.topic, &subscription::topic) == 0)
      dropped.insert(one.queue.topic);
  for (const auto& one : group.queues)
    if (one.lag() > one.excluded || !one.owner.value.empty()) dropped.erase(one.queue.topic);
  std::erase_if(group.queues, [&](const auto& one) { return dropped.contains(one.queue.topic); });
}

/// A tool tracks a message by the offsets of the topic's groups, and compares only their tags. So
/// it must not hear of a group that does not get the message for another reason.
bool hides_from_track(const group_summary& group, const stored_place& message,
                      const group_settings_table& all) {
  const auto stored = [&](const group_name& one) {
    return all.groups.contains(one) ? all.groups.at(one) : group_settings{};
  };
  const auto is_tag_filter = [&](const subscription& one) {
    return one.topic == message.position.queue.topic && one.type == expression_type::tag;
  };
  // A lane that is no longer in force may have handed its message over.
  const auto own = stored(group.group);
  const bool has_taken_over = std::ranges::any_of(all.groups, [&](const auto& one) {
    const auto lane = lane_in(one.second);
    return lane && lane->parent == group.group
           && !decode_lane_history(own.lane_history).rules.contains(one.first);
  });
  const auto why =
    exclusion_of(group, message, stored, [=](const group_name&) { return has_taken_over; });
  if (why == exclusion::filtered) return std::ranges::none_of(group.subscriptions, is_tag_filter);
  return why == exclusion::other_lane || why == exclusion::skipped;
}

} // namespace

void show_topic(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  ask_broker(self, to, get_topic_configs{*topic}, [=](const topic_configs& found) {
    answer(self, to, {}, remoting::mapped_topic_body(found.topics.front()));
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

/// RocketMQ's keys have no sections.
void show_settings(session_pointer self, const command&, const request_context& to) {
  ask_broker(self, to, get_settings{}, [=](const broker_settings& now) {
    std::string text;
    for (const auto& line : now.lines)
      if (!line.starts_with("node.")) text += line.substr(line.find('.') + 1) + "\n";
    const auto* version = R"({"counter":1,"stateVersion":0,"timestamp":0})"; // no tool compares it
    answer(self, to, {{}, {}, {{"version", version}}}, text);
  });
}

/// Who consumes a topic, or has: tools find the lag of a stopped group this way.
void show_groups_of_topic(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  constexpr wall_time_ms track_ms = 5'000;
  auto viewed = std::exchange(self->state.viewed, {});
  if (viewed
      && (viewed->first.position.queue.topic != *topic
          || self->state.parts->clock() - viewed->second > track_ms))
    viewed.reset();
  ask_broker(self, to, list_groups{}, [=, name = *topic](const group_list& all) {
    const auto respond = [=](const group_settings_table& settings) {
      std::vector<group_name> groups;
      const auto is_named = [&](const auto& one) { return one.topic == name; };
      for (const auto& group : all.groups)
        if ((std::ranges::any_of(group.subscriptions, is_named)
             || std::ranges::any_of(group.topics, is_named))
            && !(viewed && hides_from_track(group, viewed->first, settings)))
          groups.push_back(group.group);
      answer(self, to, {}, remoting::groups_body(groups));
    };
    if (!viewed || !self->state.broker.permits(to.who, inspect_broker{})) return respond({});
    self->state.broker.all_settings(to.who, respond, refusal{self, to});
  });
}

void show_progress(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("consumerGroup")}};
  const auto named = topics_named_in(fields);
  if (fields.problem()) return refuse(self, to, fields.problem());
  const broker_name broker{self->state.parts->facts.broker};
  const bool needs_all_offsets = request.is_from_cafmq; // as `cafmq migrate` does
  const auto show = [=](const group_description& found) {
    const auto all = std::make_shared<group_description>(found);
    const auto respond_with = [=](const group_settings& settings) {
      filter_progress(*all, settings);
      answer(self, to, {}, remoting::progress_body(*all, {}, broker));
    };
    const auto respond = [=](const caf::error&) {
      if (std::ranges::none_of(all->queues, [](const auto& one) { return one.excluded > 0; }))
        return respond_with({});
      self->state.broker.consumer_settings(to.who, group, respond_with, refusal{self, to});
    };
    auto topics = named;
    if (named.empty()) {
      if (!needs_all_offsets) omit_dropped_topics(*all);
      for (const auto& one : all->queues)
        topics.insert(one.queue.topic);
    } else {
      std::erase_if(all->queues, [&](const auto& one) { return !named.contains(one.queue.topic); });
      std::erase_if(all->consumed, [&](const auto& one) { return !named.contains(one.first); });
    }
    std::erase_if(topics, [&](const auto& one) {
      return !self->state.broker.permits(to.who, get_topic_stats{one});
    });
    const countdown open{topics.size(), respond};
    for (const auto& one : topics) {
      const auto add = [=](const topic_stats& stats) {
        add_idle_queues(*all, one, stats);
        open.finish();
      };
      self->state.broker.request(to.who, get_topic_stats{one}, add, open);
    }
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
    for (const auto all = self->state.parts->clients->all(); const auto& member : found.members) {
      const auto known = all.find(member.client);
      if (known == all.end()) continue;
      const auto& [client, entry] = *known;
      auto& facts = clients[client] = {entry.address, entry.version, {}, entry.language};
      if (const auto style = entry.styles.find(group); style != entry.styles.end())
        facts.style = {style->second.first, style->second.second};
    }
    answer(self, to, {}, remoting::connections_body(found, clients));
  };
  self->state.broker.request(to.who, describe_group{group}, show, [=](const caf::error& why) {
    if (cafmq::code_of(why) != errc::group_not_exist) return refuse(self, to, why);
    show({});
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

void show_all_groups(session_pointer self, const command&, const request_context& to) {
  const auto show = [=](const group_settings_table& found) {
    auto groups = found.groups;
    for (const auto* name : {"TOOLS_CONSUMER", "SELF_TEST_C_GROUP", "CID_RMQ_SYS_TRANS"})
      groups.try_emplace({name}); // tools take an empty list for a fault
    answer(self, to, {{}, {}, {{"totalGroupNum", std::to_string(groups.size())}}},
           remoting::all_groups_body(groups));
  };
  self->state.broker.all_settings(to.who, show, refusal{self, to});
}

/// The response cannot mark a lag as unknown, so such a group is left out. So are all at a slave.
void show_all_progress(session_pointer self, const command&, const request_context& to) {
  const auto show = [=](const lag_snapshot& all) {
    std::vector<group_description> found;
    for (const auto& one : all.groups)
      if (one->group.summary.consumers && one->details.accuracy != lag_accuracy::unknown)
        omit_dropped_topics(found.emplace_back(one->group));
    const auto respond = [=](const group_settings_table& settings) {
      auto shown = found;
      for (auto& one : shown)
        if (const auto own = settings.groups.find(one.summary.group); own != settings.groups.end())
          filter_progress(one, own->second);
      const auto& facts = self->state.parts->facts;
      answer(self, to, {}, remoting::lags_body(shown, facts.broker, facts.broker));
    };
    const auto excludes = [](const group_description& group) {
      return std::ranges::any_of(group.queues, [](const auto& one) { return one.excluded > 0; });
    };
    if (std::ranges::none_of(found, excludes)) return respond({});
    self->state.broker.all_settings(to.who, respond, refusal{self, to});
  };
  self->state.broker.inspect_lag(to.who, show, [=](const caf::error& why) {
    if (cafmq::code_of(why) != errc::is_slave) return refuse(self, to, why);
    show({});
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
