#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <utility>

#include "actors/gateway/attribute_check.hpp"
#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "config/broker_addresses.hpp"
#include "config/rocketmq/java_properties.hpp"
#include "messages/admin.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/setting_changes.hpp"
#include "messages/operations.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/remoting/static_topics.hpp"

namespace cafmq::gateway {

using remoting::request_fields;
using remoting::response_code;

namespace {

/// Tools also tell the brokers that get no queue. Those have nothing to create.
void change_static_topic(session_pointer self, update_topic change, std::string_view body,
                         const request_context& to) {
  if (!is_permitted(self, to, change)) return;
  const auto mapping = remoting::read_static_mapping(body);
  if (!mapping) return refuse(self, to, mapping.error());
  change.changes = attributes_of(*mapping);
  const auto apply = [=](const topic_config* known) {
    if (const auto why =
          check_static_change(known, change.config, *mapping, self->state.parts->facts.broker))
      return refuse(self, to, why);
    if (mapping->logical.empty()) return answer(self, to, {});
    ask_broker(self, to, change, [=](const topic_changed&) { answer(self, to, {}); });
  };
  self->state.broker.request(
    to.who, get_topic_configs{change.config.topic},
    [=](const topic_configs& found) { apply(&found.topics.front()); },
    [=](const caf::error& why) {
      cafmq::code_of(why) == errc::topic_not_exist ? apply(nullptr) : refuse(self, to, why);
    });
}

} // namespace

void change_topic(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  update_topic letter;
  auto& config = letter.config;
  config.topic.value = fields.text("topic");
  config.read_queues = fields.small_number("readQueueNums");
  config.write_queues = fields.small_number("writeQueueNums");
  config.perm = fields.small_number("perm");
  config.sys_flag = static_cast<std::int32_t>(fields.number_or("topicSysFlag", 0));
  config.order = fields.is_true("order");
  auto changes = remoting::read_attribute_changes(fields.text_or("attributes", {}));
  if (!changes) return refuse(self, to, changes.error());
  if (const auto wrong = check_attributes(*changes)) return refuse(self, to, wrong);
  if (const auto wrong = remoting::check_filter_type(fields.text_or("topicFilterType", {})))
    return refuse(self, to, wrong);
  letter.changes = std::move(*changes);
  drop_broker_attributes(letter);
  if (fields.problem()) return refuse(self, to, fields.problem());
  if (static_cast<remoting::request_code>(request.code)
      == remoting::request_code::update_static_topic)
    return change_static_topic(self, std::move(letter), request.body, to);
  ask_broker(self, to, std::move(letter), [=](const topic_changed&) { answer(self, to, {}); });
}

void remove_topic(session_pointer self, const command& request, const request_context& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  self->state.broker.request(
    to.who, delete_topic{*topic}, [=](const topic_deleted&) { answer(self, to, {}); },
    [=](const caf::error& why) {
      if (cafmq::code_of(why) == errc::topic_not_exist) return answer(self, to, {});
      refuse(self, to, why);
    });
}

/// To an offset, to the end, or to a time, which each queue knows for itself.
void move_group(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const topic_name topic{std::string{fields.text("topic")}};
  const group_name group{std::string{fields.text("group")}};
  const auto time = fields.number_or("timestamp", -1);
  const auto only = fields.number_or("queueId", -1);
  const auto offset = fields.number_or("offset", -1);
  if (fields.problem()) return refuse(self, to, fields.problem());
  group_target target;
  if (offset >= 0 && only >= 0)
    target = {group_target::to::offset, offset};
  else if (time >= 0)
    target = {group_target::to::time, time};
  if (only >= 0)
    target.queue = {static_cast<std::int32_t>(std::min<std::int64_t>(only, INT32_MAX))};
  const auto show = [=](const std::vector<queue_position>& positions) {
    answer(self, to, {}, remoting::moved_body(positions, {self->state.parts->facts.broker}));
  };
  const reset_group wanted{group, topic, target};
  const auto reset = [=] { self->state.broker.reset(to.who, wanted, show, refusal{self, to}); };
  if (target.place != group_target::to::offset) return reset();
  if (!is_permitted(self, to, wanted)) return;
  ask_broker(self, to, get_queue_bounds{topic, *target.queue}, [=](const queue_bounds& bounds) {
    if (offset >= bounds.min.value && offset <= bounds.max.value + 1) return reset();
    answer(self, to,
           {response_code::system_error,
            "offset " + std::to_string(offset) + " is not in the queue, which has "
              + std::to_string(bounds.min.value) + " to " + std::to_string(bounds.max.value)});
  });
}

void change_group(session_pointer self, const command& request, const request_context& to) {
  auto letter = remoting::read_group(request.body);
  if (!letter) return refuse(self, to, letter.error());
  ask_broker(self, to, std::move(*letter), [=](const group_updated&) { answer(self, to, {}); });
}

namespace {

/// One after another; the first that fails is told, and ends it.
template <class Reply, class Change>
void change_all(session_pointer self, const request_context& to,
                const std::shared_ptr<const std::vector<Change>>& changes, std::size_t next = 0) {
  if (next == changes->size()) return answer(self, to, {});
  ask_broker(self, to, (*changes)[next],
             [=](const Reply&) { change_all<Reply>(self, to, changes, next + 1); });
}

} // namespace

void change_topics(session_pointer self, const command& request, const request_context& to) {
  auto changes = remoting::read_topic_changes(request.body);
  if (!changes) return refuse(self, to, changes.error());
  for (auto& one : *changes) {
    if (const auto wrong = check_attributes(one.changes.value_or(attribute_changes{})))
      return refuse(self, to, wrong);
    drop_broker_attributes(one);
  }
  change_all<topic_changed>(self, to,
                            std::make_shared<const std::vector<update_topic>>(std::move(*changes)));
}

void change_groups(session_pointer self, const command& request, const request_context& to) {
  auto changes = remoting::read_group_changes(request.body);
  if (!changes) return refuse(self, to, changes.error());
  change_all<group_updated>(
    self, to, std::make_shared<const std::vector<local_group_update>>(std::move(*changes)));
}

void remove_group(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  delete_group letter{.group = {std::string{fields.text("groupName")}},
                      .keeps_offsets = !fields.is_true("cleanOffset"),
                      .is_forced = true};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker(self, to, std::move(letter), [=](const group_deleted&) { answer(self, to, {}); });
}

/// Retention removes expired consume queues in each round, and those of a topic go with the topic.
void clean_up(session_pointer self, const command& request, const request_context& to) {
  const auto code = static_cast<remoting::request_code>(request.code);
  self->state.broker.clean_up(to.who, {code == remoting::request_code::delete_expired_log},
                              respond_with{self, to});
}

/// The body is in the syntax of Java's properties.
void change_broker_settings(session_pointer self, const command& request,
                            const request_context& to) {
  change_settings wanted;
  if (!is_permitted(self, to, wanted)) return;
  for (const auto& one : rocketmq::parse_java_properties(request.body))
    wanted.assignments.push_back(live_key_for_apache(one.key) + "=" + one.value);
  ask_broker(self, to, std::move(wanted), [=](const settings_changed&) { answer(self, to, {}); });
}

/// One group goes on where another one is.
void copy_offsets(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const group_name from{std::string{fields.text("srcGroup")}};
  const group_name into{std::string{fields.text("destGroup")}};
  const std::string topic{fields.text_or("topic", {})};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker(self, to, describe_group{from, true}, [=](const group_description& found) {
    std::set<topic_name> topics;
    for (const auto& one : found.queues)
      if ((topic.empty() || one.queue.topic.value == topic) && one.committed.value >= 0)
        topics.insert(one.queue.topic);
    const auto open = answer_after(self, to, topics.size());
    for (const auto& one : topics)
      self->state.broker.reset(
        to.who, {into, one, {group_target::to::group, 0, from}},
        [=](const auto&) { open.finish(); }, open);
  });
}

} // namespace cafmq::gateway
