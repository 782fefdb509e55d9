#include "support/fake_broker.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "actors/client/consumer/stored_records.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/open_transactions.hpp"
#include "messages/admin/recall.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/admin/settings.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/admin/topic_overview.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/admin/traffic.hpp"
#include "messages/admin/users.hpp"
#include "messages/consuming.hpp"
#include "messages/handles/groups.hpp"
#include "messages/name_server.hpp"
#include "messages/popping.hpp"
#include "messages/replication.hpp"
#include "messages/transactions.hpp"
#include "support/refusals.hpp"

namespace cafmq::test {

namespace {

/// Where the next batch of the fake store goes.
send_receipt store(fake_broker_script& script, const send_batch& batch) {
  send_receipt receipt{send_status::send_ok, {script.records}, {script.bytes}, 1};
  script.records += batch.count;
  script.bytes += static_cast<std::int64_t>(batch.drafts.size());
  return receipt;
}

constexpr std::int64_t pulled_max = 10;

pulled_messages pull(fake_queue& queue, const pull_messages& request) {
  ++queue.pulls;
  pulled_messages answer;
  const auto from = request.from.value;
  answer.min = {queue.begin};
  answer.max = {queue.end};
  answer.history = queue.history;
  answer.suggested_member = from < queue.old_end ? 1 : 0;
  answer.next = {std::clamp(from, queue.begin, queue.end)};
  if (answer.next != request.from) answer.status = pull_status::offset_illegal;
  if (answer.next != request.from || from == queue.end) return answer;
  answer.status = pull_status::found;
  answer.next = {std::min(queue.end, from + pulled_max)};
  answer.count = static_cast<std::int32_t>(answer.next - request.from);
  answer.records = records_between(from, answer.next.value - 1);
  return answer;
}

caf::error not_leading() { return make_error(errc::is_slave, "another member leads the groups"); }

/// What `answer` makes of the queue; an error where there is none, or where it is not led here.
template <class Reply, class Answer>
caf::result<Reply> as_leader(fake_broker_script& script, Answer answer) {
  if (!script.queue) return make_error(errc::no_permission, "this stand-in has no groups");
  if (!script.queue->is_led) return not_leading();
  return answer(*script.queue);
}

group_joined join(caf::event_based_actor* self, fake_queue& queue, const group_name& group) {
  ++queue.joins;
  queue_assignment letter{group, {"broker-a"}, ++queue.revision, {}};
  letter.queues.push_back({{{"orders"}, {0}}, {queue.committed}, queue.history});
  self->send(caf::actor_cast<group_member_handle>(self->current_sender()), std::move(letter));
  return {queue.revision};
}

caf::behavior fake_broker(caf::event_based_actor* self,
                          const std::shared_ptr<fake_broker_script>& script) {
  make_safe(self);
  return {
    [=](const send_batch& batch) -> caf::result<send_receipt> {
      if (script->keep_batches) script->batches.push_back(batch);
      if (!script->on_send) return store(*script, batch);
      auto answer = script->on_send(batch);
      if (!answer) return self->make_response_promise<send_receipt>(); // dropped: never answered
      if (!*answer) return answer->error();
      return **answer;
    },
    ignore<send_oneway>(),
    [=](const pull_messages& request) -> caf::result<pulled_messages> {
      if (!script->queue) return make_error(errc::no_permission);
      return pull(*script->queue, request);
    },
    refuse<send_receipt, return_messages>(),
    refuse<offsets_committed, reset_offsets>(),
    [=](const get_queue_bounds&) -> caf::result<queue_bounds> {
      if (!script->queue) return make_error(errc::no_permission);
      return queue_bounds{{script->queue->begin}, {script->queue->end}, 0, 0};
    },
    [=](const search_offset&) -> caf::result<found_offset> {
      if (!script->queue) return make_error(errc::no_permission);
      return found_offset{{script->queue->begin}};
    },
    [=](const join_consumer_group& request) {
      return as_leader<group_joined>(
        *script, [&](fake_queue& queue) { return join(self, queue, request.group); });
    },
    refuse<group_left, leave_consumer_group>(),
    ignore<release_queues>(),
    [=](const commit_offsets& request) {
      return as_leader<offsets_committed>(*script, [&](fake_queue& queue) {
        for (const auto& position : request.positions)
          queue.committed = position.offset.value;
        return offsets_committed{};
      });
    },
    [=](const fetch_offsets& request) {
      return as_leader<committed_offsets>(*script, [&](fake_queue& queue) {
        return committed_offsets{{{request.queues.at(0), {queue.committed}, queue.history}}};
      });
    },
    [=](const lock_queues& request) {
      return as_leader<locked_queues>(*script,
                                      [&](fake_queue&) { return locked_queues{request.queues}; });
    },
    ignore<unlock_queues>(),
    [=](const join_producer_group& request) {
      script->joined.push_back(request);
      return group_joined{0, script->heartbeat};
    },
    [=](const leave_producer_group& request) {
      script->left.push_back(request);
      return group_left{};
    },
    refuse<topic_changed, update_topic>(),
    refuse<topic_deleted, delete_topic>(),
    refuse<topic_configs, get_topic_configs>(),
    refuse<topic_stats, get_topic_stats>(),
    refuse<group_list, list_groups>(),
    refuse<group_updated, update_group>(),
    refuse<transactions_ended, end_transactions>(),
    refuse<open_transactions, list_transactions>(),
    refuse<group_description, describe_group>(),
    refuse<group_deleted, delete_group>(),
    refuse<found_messages, view_message>(),
    refuse<found_messages, query_messages>(),
    refuse<message_recalled, recall_message>(),
    refuse<broker_status, get_broker_status>(),
    refuse<broker_traffic, get_traffic>(),
    refuse<broker_settings, get_settings>(),
    refuse<access_answer, access_request>(),
    refuse<followed_log, follow_log>(),
    refuse<log_piece, copy_log>(),
    refuse<log_piece, get_records>(),
    refuse<metadata_copy, copy_metadata>(),
    refuse<acting_ended, end_acting>(),
    refuse<groups_returned, return_groups>(),
    refuse<popped_messages, pop_messages>(),
    refuse<popped_settled, settle_popped>(),
  };
}

caf::behavior fake_name_server(caf::event_based_actor* self, const topic_route& route) {
  make_safe(self);
  return {
    refuse<broker_registered, register_broker>(),
    ignore<unregister_broker>(),
    [=](const get_topic_route& query) {
      auto answer = route;
      answer.topic = query.topic;
      return answer;
    },
    ignore<subscribe_routes>(),
    refuse<topic_overview, describe_topics>(),
    refuse<cluster_info, get_cluster_info>(),
  };
}

} // namespace

broker_handle spawn_fake_broker(caf::actor_system& system,
                                std::shared_ptr<fake_broker_script> script) {
  return spawn_partial<broker_handle>(system, fake_broker, std::move(script));
}

name_server_handle spawn_fake_name_server(caf::actor_system& system, topic_route route) {
  return spawn_partial<name_server_handle>(system, fake_name_server, std::move(route));
}

} // namespace cafmq::test
