#include <algorithm>
#include <memory>

#include "messages/codec/delayed_records.hpp"
#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "messages/scheduled.hpp"
#include "runtime/admin/message_questions.hpp"

namespace cafmq::administration {

namespace {

void add_scheduled(const scheduled_page& page, const broker_name& broker,
                   const scheduled_query& query, scheduled_list& to) {
  const auto name = std::make_shared<const std::string>(broker.value);
  const auto former = std::ssize(to.messages);
  std::size_t number = 0;
  const auto* end = page.records.data();
  for_each_record(page.records.span(), [&](const record_view& record) {
    const auto* const start = std::exchange(end, end + record.size);
    const auto due = page.due.at(number++);
    topic_name topic{own_topic_of(record.properties)};
    if (!is_retry_topic(topic) || query.with_retries
        || topic == query.topic) // one must not keep its whole page
      to.messages.push_back({{byte_block{{start, end}}, 0, name},
                             topic,
                             due,
                             record.topic == timer_topic && !is_retry_topic(topic)});
  });
  std::ranges::stable_sort(to.messages.begin() + former, to.messages.end(), {},
                           &scheduled_message::due);
  std::ranges::inplace_merge(to.messages, to.messages.begin() + former, {},
                             &scheduled_message::due);
  to.has_more |= to.messages.size() > query.count_max;
  to.messages.resize(std::min(to.messages.size(), query.count_max));
}

} // namespace

scheduled_list scheduled_messages(const cluster_questions& cluster, const scheduled_query& query) {
  if (query.count_max == 0) refuse(errc::invalid_parameter, "ask for at least one message");
  scheduled_list result;
  result.unreachable = cluster.ask_each_master([&](const broker_info& broker) {
    list_scheduled request{query.topic, query.key, query.due_from, query.due_until};
    for (std::size_t asked = 0; asked < query.requests_max; ++asked) {
      if (result.has_more) request.due_until = result.messages.back().due - 1;
      const auto page = cluster.ask_broker<scheduled_page>(broker, request);
      add_scheduled(page, broker.name, query, result);
      if (page.is_last) return;
      if (page.next <= request.from)
        refuse(broker, make_error(errc::io_error, "the scheduled messages cannot be read now"));
      request.from = page.next;
    }
    result.is_partial = true;
  });
  return result;
}

message_recalled recall_scheduled(const cluster_questions& cluster, const scheduled_message& one) {
  const std::string id{one.message.property(property::unique_key)};
  if (!one.can_be_recalled || id.empty())
    refuse(errc::invalid_parameter,
           "message " + one.message.msg_id()
             + " cannot be recalled: it waits on a delay level, or is a retry");
  const auto master = cluster.masters({.broker = one.message.broker()}).front();
  return cluster.ask_broker<message_recalled>(master,
                                              cafmq::recall_message{id, one.topic, one.due});
}

} // namespace cafmq::administration
