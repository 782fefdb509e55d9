#include "actors/gateway/broker_port_actor.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <cassert>
#include <memory>

#include "actors/rules/offset_reset.hpp"
#include "actors/rules/start_position.hpp"
#include "actors/security/internal_requests.hpp"
#include "actors/security/message_access.hpp"
#include "actors/security/user_store.hpp"
#include "actors/support/countdown.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"
#include "messages/errors.hpp"
#include "messages/lag_snapshot.hpp"
#include "messages/local_decisions.hpp"
#include "messages/local_group_update.hpp"
#include "messages/names.hpp"
#include "messages/operations.hpp"
#include "messages/transaction_checks.hpp"

namespace cafmq::gateway {

broker_port::broker_port(caf::scheduled_actor* session, broker_handle broker,
                         const session_facts& facts)
    : session_(session), broker_(std::move(broker)), cluster_(facts.cluster), name_{facts.broker},
      client_address_(address_of_client(facts.client_address, facts.client_host)),
      client_port_(facts.client_port) {}

broker_port::broker_port(caf::scheduled_actor* session, const gateway_host_handle& broker,
                         const session_facts& facts, controller_access controllers)
    : broker_port(session, broker_handle{broker}, facts) {
  host_ = broker;
  controllers_ = std::move(controllers);
}

void broker_port::log_refusal(std::string_view user, const caf::error& why) const {
  audit::refusal(session_->clock().now(), origin_of(user), why);
}

/// A proxy has checked the topics before it sends decisions to another process.
pending_response<transactions_ended> broker_port::decide(const principal& who,
                                                         end_transactions decisions) const {
  if (who.is_unrestricted() || !host_) return forward(std::move(decisions));
  return forward(
    local_decisions{std::move(decisions), [who, cluster = cluster_](const topic_name& topic) {
                      return !gateway::authorize(who, cluster, decide_transaction{topic});
                    }});
}

void broker_port::view(const principal& who, view_message wanted,
                       const on_reply<found_messages>& done, const on_error& failed) const {
  forward(wanted).then(
    [=, this](const found_messages& found) {
      if (may_read(who, check_record(found.records.span()).record)) return done(found);
      // The usual refusal would reveal the name of the topic.
      const auto why =
        make_error(errc::no_permission,
                   "the user lacks the SUB or GET permission on the topic of this message");
      log_refusal(who.name(), why);
      failed(why);
    },
    failed);
}

/// The index holds hashes, so even a query with a topic can find the messages of another.
void broker_port::query(const principal& who, query_messages wanted,
                        const on_reply<found_messages>& done, const on_error& failed) const {
  forward(std::move(wanted))
    .then([=](const found_messages& found) { done(readable_part(who, found)); }, failed);
}

void broker_port::ask_keeper(const principal& who, access_request message,
                             const on_reply<access_answer>& done, const on_error& failed) const {
  if (!is_for_clients(message)) {
    const auto why =
      make_error(errc::no_permission, "this is not a request about users or policies");
    log_refusal(who.name(), why);
    return failed(why);
  }
  message.caller = {std::string{who.name()}, client_address_.text(), client_port_, who.is_super()};
  forward(std::move(message)).then(done, failed);
}

pending_response<send_receipt> broker_port::forward(local_send batch) const {
  if (host_) return make_request(session_, host_, caf::infinite, std::move(batch));
  return make_request(session_, broker_, caf::infinite, static_cast<send_batch&&>(batch));
}

void broker_port::announce(const principal& who, const client_id& client,
                           const client_software& software) const {
  if (software != client_software{} && permits(who, join_producer_group{}))
    caf::anon_send(broker_, announce_client{client, software});
}

void broker_port::join_producers(const principal& who, const join_producer_group& member,
                                 std::shared_ptr<const access_desk> users,
                                 const on_reply<group_joined>& done, const on_error& failed) const {
  if (!users || !who.is_revocable()) return request(who, member, done, failed);
  if (auto refused = authorize(who, member)) return failed(refused);
  auto may_decide = [who, users = std::move(users), cluster = cluster_](const topic_name& topic) {
    return !gateway::authorize(who.renewed(users->rules()), cluster, decide_transaction{topic});
  };
  forward(join_as_user{member, std::move(may_decide)}).then(done, failed);
}

void broker_port::connect(const std::string& controller, const on_reply<controller_link>& done,
                          const on_error& failed) const {
  const auto known =
    controllers_.live ? controllers_.live->get().controller_addr : controllers_.addresses;
  if (std::ranges::count(known, controller) == 0)
    return failed(make_error(errc::not_supported,
                             "broker " + name_.value + " does not use controller " + controller));
  make_request(session_, controllers_.connector, remote_limit, connect_controller{controller})
    .then(done, failed);
}

void broker_port::read_or_update(const principal& who, const update_group& wanted,
                                 const on_reply<group_updated>& done,
                                 const on_error& failed) const {
  if (wanted.retry_times_max >= 0 || wanted.consume_enable >= 0 || wanted.consume_orderly >= 0
      || !wanted.attributes.empty() || wanted.backoff)
    return request(who, wanted, done, failed);
  const auto read = [=, this](const group_description& found) {
    if (!found.summary.consumers) return request(who, wanted, done, failed);
    forward(update_group{wanted.group}).then(done, failed);
  };
  const auto create = [=, this](const caf::error&) { request(who, wanted, done, failed); };
  if (!permits(who, describe_group{wanted.group})) return create({});
  forward(describe_group{wanted.group}).then(read, create);
}

void broker_port::recall_by_key(const principal& who, const std::string& unique_key,
                                const on_reply<message_recalled>& done,
                                const on_error& failed) const {
  constexpr std::int32_t same_hash_max = 64;
  const auto recall = [=, this](const found_messages& found) {
    topic_name topic;
    for_each_record(found.records.span(), [&](const record_view& record) {
      if (find_property(record.properties, property::unique_key) != unique_key) return;
      // Another topic may use the same id.
      topic_name own{own_topic_of(record.properties)};
      if (!own.value.empty() && (topic.value.empty() || !permits(who, recall_message{{}, topic})))
        topic = std::move(own);
    });
    if (!topic.value.empty()) return request(who, recall_message{unique_key, topic}, done, failed);
    failed(make_error(errc::message_not_found,
                      "no message with the id " + unique_key + " is scheduled on this broker"));
  };
  forward(query_messages{{std::string{timer_topic}}, unique_key, same_hash_max})
    .then(recall, failed);
}

void broker_port::read_settings(const principal& who, const group_name& group,
                                on_reply<group_updated> done, on_error failed) const {
  if (auto refused = authorize(who, inspect_broker{})) return failed(refused);
  const auto use = [=, this, done = std::move(done)](const group_settings_table& known) {
    if (!known.groups.empty()) return done({known.groups.begin()->second});
    forward(local_group_update{{group}, {}, {}, true}).then(done, failed);
  };
  forward(get_group_settings{group}).then(use, std::move(failed));
}

void broker_port::consumer_settings(const principal& who, const group_name& group,
                                    const on_reply<group_settings>& done,
                                    const on_error& failed) const {
  if (auto refused = authorize(who, describe_group{group})) return failed(refused);
  forward(get_group_config{group})
    .then([=](const group_config& found) { done(found.settings.value_or(group_settings{})); },
          failed);
}

void broker_port::inspect_lag(const principal& who, const on_reply<lag_snapshot>& done,
                              const on_error& failed) const {
  assert(!broker_ || broker_.node() == session_->node());
  if (auto refused = authorize(who, inspect_broker{})) return failed(refused);
  forward(get_lag_snapshot{}).then(done, failed);
}

void broker_port::all_settings(const principal& who, const on_reply<group_settings_table>& done,
                               const on_error& failed) const {
  if (auto refused = authorize(who, inspect_broker{})) return failed(refused);
  forward(get_group_settings{}).then(done, failed);
}

void broker_port::set_request_mode(const principal& who, const group_name& group,
                                   const topic_name& topic, request_mode mode,
                                   const on_error& done) const {
  if (auto refused = authorize(who, administer_broker{})) return done(refused);
  if (is_retry_topic(topic))
    return done(make_error(errc::no_permission, "a retry topic is always pulled"));
  if (topic.value.empty()) return done(make_error(errc::topic_not_exist, "name a topic"));
  const auto apply = [=, this](const topic_configs&) {
    const local_group_update wanted{{group}, {}, {{topic, mode}}, true};
    change(
      who, host_, wanted, [=](const group_updated&) { done({}); }, done);
  };
  forward(get_topic_configs{topic}).then(apply, done);
}

void broker_port::count_traffic(const principal& who, get_recent_traffic wanted,
                                const on_reply<recent_traffic>& done,
                                const on_error& failed) const {
  if (auto refused = authorize(who, inspect_broker{})) return failed(refused);
  forward(std::move(wanted)).then(done, failed);
}

void broker_port::clean_up(const principal& who, run_retention wanted, const on_error& done) const {
  if (auto refused = authorize(who, administer_broker{})) return done(refused);
  const auto entry = std::make_shared<audit::pending_change>(
    origin_of(who.name()), wanted.at_any_hour ? "delete expired segments" : "run retention");
  const auto finish = [=](const caf::error& why) {
    entry->finish(why);
    done(why);
  };
  forward(wanted).then([=](const retention_done&) { finish({}); }, finish);
}

void broker_port::ensure_retry_topic(const principal& who, const group_name& group,
                                     const on_error& done) const {
  if (auto refused = authorize(who, return_messages{group, {}})) return done(refused);
  const auto create = [=, this](const group_settings& settings) {
    topic_config config;
    config.topic = retry_topic_of(group);
    config.read_queues = config.write_queues = std::max(settings.retry_queues, 1);
    forward(update_topic{std::move(config), true})
      .then([=](const topic_changed&) { done({}); },
            [=](const caf::error& why) {
              const bool exists =
                code_of(why) == errc::topic_exist_already || code_of(why) == errc::outcome_unknown;
              done(exists ? caf::error{} : why);
            });
  };
  consumer_settings(who, group, create, done);
}

void broker_port::create_for_send(const principal& who, const local_send& batch,
                                  std::int32_t queues, const std::function<void()>& done) const {
  if (!permits(who, batch)) return done();
  const auto go_on = [done](const auto&) { done(); };
  update_topic wanted{.config = {}, .is_for_send = true};
  wanted.config.topic = batch.topic;
  wanted.config.write_queues = queues;
  forward(get_topic_configs{batch.topic}).then(go_on, [=, this](const caf::error&) {
    forward(wanted).then(go_on, go_on);
  });
}

/// An error must not look like `no_offset`: the client would start at the end and skip messages.
void broker_port::find_start(const principal& who, const group_name& group,
                             const local_queue& queue, const on_reply<queue_offset>& done,
                             const on_error& failed) const {
  const auto use = [=, this](const committed_offsets& known) {
    if (!known.positions.empty() && known.positions.front().offset.value >= 0)
      return done(known.positions.front().offset);
    const auto fail = [=](const caf::error& why) {
      code_of(why) == errc::topic_not_exist ? done(no_offset) : failed(why);
    };
    const auto at_group_start = [=, this](const found_offset& first_local) {
      if (is_young_queue(first_local.offset)) return done({0});
      forward(search_offset{queue.topic, queue.id, 0, time_boundary::lower, start_query{group}})
        .then([=](const found_offset& start) { done(start.offset); }, fail);
    };
    forward(search_offset{queue.topic, queue.id, earliest_local_time}).then(at_group_start, fail);
  };
  request(who, fetch_offsets{group, {queue}}, use, failed);
}

void broker_port::send_back(const principal& who, return_messages options, log_position position,
                            const on_reply<send_receipt>& done, const on_error& failed) const {
  if (auto refused = authorize(who, options)) return failed(refused);
  auto store = [=, this, message = std::move(options)](const found_messages& found) mutable {
    message.records = found.records;
    if (message.failures != 0) // 0: an operator sends a dead letter again
      message.failures = check_record(found.records.span()).record.reconsume_times + 1;
    forward(std::move(message)).then(done, failed);
  };
  view(who, {position}, std::move(store), failed);
}

void broker_port::reset(const principal& who, const reset_group& wanted,
                        const on_reply<std::vector<queue_position>>& done,
                        const on_error& failed) const {
  if (auto refused = authorize(who, wanted)) return failed(refused);
  const auto plan = [=, this](const group_description& group) {
    if (!group.summary.consumers)
      return failed(make_error(errc::group_not_exist,
                               "group " + group.summary.group.value + " has only producers"));
    forward(get_topic_stats{wanted.topic})
      .then([=, this](const topic_stats& stats) { reset_queues(who, wanted, stats, done, failed); },
            failed);
  };
  forward(describe_group{required_group(wanted.group, wanted.target)}).then(plan, failed);
}

void broker_port::reset_queues(const principal& who, const reset_group& wanted,
                               const topic_stats& stats,
                               const on_reply<std::vector<queue_position>>& done,
                               const on_error& failed) const {
  const auto positions = std::make_shared<std::vector<queue_position>>();
  const auto apply = [=, this](const caf::error& why) {
    if (why) return failed(why);
    if (positions->empty()) return failed(nothing_to_reset(wanted.topic, wanted.target));
    change(
      who, broker_, reset_offsets{wanted.group, *positions},
      [=](const offsets_committed&) { done(*positions); }, failed);
  };
  const countdown open{stats.queues.size(), apply};
  for (const auto& one : stats.queues) {
    const auto add = [=, queue = local_queue{wanted.topic, one.queue}](queue_offset offset) {
      if (offset != no_offset) positions->push_back({queue, offset});
      open.finish();
    };
    const auto plan = plan_reset(wanted.target, {wanted.topic, name_, one.queue}, one.bounds);
    if (const auto* search = std::get_if<search_offset>(&plan))
      forward(*search).then([=](const found_offset& found) { add(found.offset); }, open);
    else if (const auto* other = std::get_if<fetch_offsets>(&plan))
      forward(*other).then(
        [=](const committed_offsets& found) { add(found.positions.front().offset); }, open);
    else
      add(std::get<queue_offset>(plan));
  }
}

} // namespace cafmq::gateway
