#include <caf/typed_event_based_actor.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/remoting/controller_bodies.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/remoting/status_bodies.hpp"

// What monitoring tools read of a broker.

namespace cafmq::gateway {

namespace {

/// As at Apache, a series exists from the first message that it counts.
void show_series(session_pointer self, const request_context& to, const std::string& series,
                 const message_counts& counts, const message_counts& messages) {
  if (messages.total == 0)
    return answer(self, to,
                  {remoting::response_code::system_error, "there are no statistics for " + series});
  answer(self, to, {}, remoting::counts_body(counts, messages));
}

std::optional<get_recent_traffic> traffic_query(std::string_view name, const std::string& key) {
  if (name == "TOPIC_PUT_NUMS" || name == "TOPIC_PUT_SIZE")
    return get_recent_traffic{get_recent_traffic::stored, {key}};
  const auto at = key.find('@');
  const topic_name topic{key.substr(0, at)};
  const group_name group{at == std::string::npos ? "" : key.substr(at + 1)};
  if (name == "GROUP_GET_NUMS" || name == "GROUP_GET_SIZE")
    return get_recent_traffic{get_recent_traffic::delivered, topic, group};
  if (name == "SNDBCK_PUT_NUMS")
    return get_recent_traffic{get_recent_traffic::returned, topic, group};
  return std::nullopt;
}

} // namespace

void show_counts(session_pointer self, const command& request, const request_context& to) {
  remoting::request_fields fields{request};
  const std::string name{fields.text("statsName")};
  const std::string key{fields.text("statsKey")};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto series = name + " of " + key;
  if (auto query = traffic_query(name, key))
    return self->state.broker.count_traffic(
      to.who, std::move(*query),
      [=](const recent_traffic& found) {
        show_series(self, to, series, name.ends_with("_SIZE") ? found.bytes : found.messages,
                    found.messages);
      },
      refusal{self, to});
  if (name == "BROKER_PUT_NUMS" || name == "BROKER_GET_NUMS")
    return ask_broker(self, to, get_broker_status{}, [=](const broker_status& found) {
      const auto& counts = name == "BROKER_PUT_NUMS" ? found.messages_in : found.messages_out;
      show_series(self, to, series, counts, counts);
    });
  answer(self, to, {remoting::response_code::system_error, "this broker does not count " + name});
}

void show_broker(session_pointer self, const command&, const request_context& to) {
  ask_broker(self, to, get_broker_status{}, [=](const broker_status& found) {
    const auto& parts = *self->state.parts;
    const auto [total, free] = parts.facts.disk ? parts.facts.disk() : disk_space{};
    answer(self, to, {}, remoting::runtime_body(found, parts.clock(), total, free));
  });
}

void show_replication(session_pointer self, const command&, const request_context& to) {
  ask_broker(self, to, get_broker_status{}, [=](const broker_status& found) {
    answer(self, to, {}, remoting::ha_status_body(found));
  });
}

void show_epochs(session_pointer self, const command&, const request_context& to) {
  ask_broker(self, to, get_broker_status{.asks_log = false}, [=](const broker_status& found) {
    const auto& facts = self->state.parts->facts;
    if (!facts.log)
      return answer(self, to,
                    {remoting::response_code::request_code_not_supported,
                     "this request is not supported without controllers (broker.controllerAddr)"});
    answer(
      self, to, {},
      remoting::epochs_body(facts.cluster, facts.broker, found.replication.member, facts.log()));
  });
}

void show_queue_entries(session_pointer self, const command& request, const request_context& to) {
  remoting::request_fields fields{request};
  pull_messages pull;
  pull.group.value = tools_group;
  pull.topic.value = fields.text("topic");
  pull.queue.value = fields.small_number("queueId");
  pull.from.value = fields.number("index");
  pull.count_max = fields.small_number("count");
  pull.bytes_max = pull_bytes_limit;
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker(self, to, std::move(pull), [=](const pulled_messages& found) {
    if (found.count == 0)
      return answer(self, to, {{}, "the queue has no entry at this index"},
                    remoting::queue_entries_body(found));
    answer(self, to, {}, remoting::queue_entries_body(found));
  });
}

} // namespace cafmq::gateway
