#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "messages/admin.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

using remoting::request_fields;
using remoting::response_code;

namespace {

/// Reads "+message.type=FIFO,-other": what is set, and what goes back to its default.
std::map<std::string, std::string> read_attributes(std::string_view text) {
  std::map<std::string, std::string> result;
  while (!text.empty()) {
    const auto end = std::min(text.find(','), text.size());
    const auto one = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const auto equals = one.find('=');
    if (one.starts_with('+') && equals != std::string_view::npos)
      result[std::string{one.substr(1, equals - 1)}] = one.substr(equals + 1);
  }
  return result;
}

} // namespace

void change_topic(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  update_topic letter;
  auto& config = letter.config;
  config.topic.value = fields.text("topic");
  config.read_queues = fields.small_number("readQueueNums");
  config.write_queues = fields.small_number("writeQueueNums");
  config.perm = fields.small_number("perm");
  config.sys_flag = static_cast<std::int32_t>(fields.number_or("topicSysFlag", 0));
  config.order = fields.is_true("order");
  config.attributes = read_attributes(fields.text_or("attributes", {}));
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<topic_changed>(self, to, std::move(letter),
                            [=](const topic_changed&) { answer(self, to, {}); });
}

void remove_topic(session_pointer self, const command& request, const answer_slip& to) {
  const auto topic = topic_in(request);
  if (!topic) return refuse(self, to, topic.error());
  self->request(self->state.parts->broker, caf::infinite, delete_topic{*topic})
    .then([=](const topic_deleted&) { answer(self, to, {}); },
          [=](const caf::error& why) {
            if (cafmq::code_of(why) == errc::topic_not_exist) return answer(self, to, {});
            refuse(self, to, why);
          });
}

namespace {

/// What is known so far of a move to a time.
struct planned_move {
  reset_offsets letter;
  std::size_t open = 0;
};

void carry_out(session_pointer self, const answer_slip& to, const reset_offsets& letter) {
  const broker_name broker{self->state.parts->facts.broker};
  ask_broker<offsets_committed>(self, to, letter, [=](const offsets_committed&) {
    answer(self, to, {}, remoting::moved_body(letter.positions, broker));
  });
}

} // namespace

/// To an offset, to the end, or to a time, which each queue knows for itself.
void move_group(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  const topic_name topic{std::string{fields.text("topic")}};
  const group_name group{std::string{fields.text("group")}};
  const auto time = fields.number_or("timestamp", -1);
  const auto only = fields.number_or("queueId", -1);
  const queue_offset place{fields.number_or("offset", -1)};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<topic_stats>(self, to, get_topic_stats{topic}, [=](const topic_stats& stats) {
    const auto plan = std::make_shared<planned_move>(planned_move{{group, {}}});
    for (const auto& one : stats.queues)
      if (only < 0 || one.queue.value == only)
        plan->letter.positions.push_back(
          {{topic, one.queue}, place.value < 0 ? one.bounds.max : place});
    if (place.value >= 0 || time < 0 || plan->letter.positions.empty())
      return carry_out(self, to, plan->letter);
    plan->open = plan->letter.positions.size();
    for (std::size_t i = 0; i < plan->letter.positions.size(); ++i)
      ask_broker<found_offset>(self, to,
                               search_offset{topic, plan->letter.positions[i].queue.id, time},
                               [=](const found_offset& found) {
                                 plan->letter.positions[i].offset = found.offset;
                                 if (--plan->open == 0) carry_out(self, to, plan->letter);
                               });
  });
}

void change_group(session_pointer self, const command& request, const answer_slip& to) {
  auto letter = remoting::read_group(request.body);
  if (!letter) return refuse(self, to, letter.error());
  ask_broker<group_updated>(self, to, std::move(*letter),
                            [=](const group_updated&) { answer(self, to, {}); });
}

namespace {

/// One after another; the first that fails is told, and ends it.
template <class Reply, class Change>
void change_all(session_pointer self, const answer_slip& to,
                const std::shared_ptr<const std::vector<Change>>& changes, std::size_t next = 0) {
  if (next == changes->size()) return answer(self, to, {});
  ask_broker<Reply>(self, to, (*changes)[next],
                    [=](const Reply&) { change_all<Reply>(self, to, changes, next + 1); });
}

} // namespace

void change_topics(session_pointer self, const command& request, const answer_slip& to) {
  auto changes = remoting::read_topic_changes(request.body);
  if (!changes) return refuse(self, to, changes.error());
  change_all<topic_changed>(self, to,
                            std::make_shared<const std::vector<update_topic>>(std::move(*changes)));
}

void change_groups(session_pointer self, const command& request, const answer_slip& to) {
  auto changes = remoting::read_group_changes(request.body);
  if (!changes) return refuse(self, to, changes.error());
  change_all<group_updated>(self, to,
                            std::make_shared<const std::vector<update_group>>(std::move(*changes)));
}

void remove_group(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  delete_group letter{{std::string{fields.text("groupName")}}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<group_deleted>(self, to, std::move(letter),
                            [=](const group_deleted&) { answer(self, to, {}); });
}

/// One group goes on where another one is.
void copy_offsets(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  const group_name from{std::string{fields.text("srcGroup")}};
  const group_name into{std::string{fields.text("destGroup")}};
  const std::string topic{fields.text_or("topic", {})};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<group_description>(
    self, to, describe_group{from, true}, [=](const group_description& found) {
      reset_offsets letter{into, {}};
      for (const auto& one : found.queues)
        if ((topic.empty() || one.queue.topic.value == topic) && one.committed.value >= 0)
          letter.positions.push_back({one.queue, one.committed});
      ask_broker<group_updated>(self, to, update_group{into}, // it may be new
                                [=](const group_updated&) { carry_out(self, to, letter); });
    });
}

} // namespace cafmq::gateway
