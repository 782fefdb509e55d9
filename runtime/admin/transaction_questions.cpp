#include "runtime/admin/transaction_questions.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <thread>

#include "actors/rules/name_rules.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/reports/cluster_report.hpp"

namespace cafmq::administration {

namespace {

/// What a half message tells, where it waits or where it is parked.
std::optional<waiting_transaction> read(const broker_name& broker, const record_view& half) {
  auto own = bring_back(half);
  if (!own) return std::nullopt;
  const auto facts = facts_of(half);
  waiting_transaction found;
  found.broker = broker;
  found.facts.unique_key = facts.unique_key;
  found.facts.producer_group.value = facts.group;
  found.facts.queue = own->own;
  found.facts.half = facts.first;
  found.facts.position = half.position;
  found.facts.since = half.born_timestamp;
  found.facts.checks = facts.checks;
  found.is_parked = half.topic == parked_topic;
  found.message = {byte_block{std::move(own->draft)}, 0,
                   std::make_shared<const std::string>(broker.value)};
  return found;
}

struct found_half {
  broker_info broker;
  waiting_transaction transaction;
  queue_offset offset;
  std::optional<parked_decision> decision{}; ///< of an operator
};

[[noreturn]] void refuse_unknown_transaction(const cluster_questions& cluster,
                                             const std::string& id) {
  refuse_not_found("no open transaction has a message with the id " + id,
                   cluster.find_masters().missing);
}

/// The newest copy of a message with this id, among those that wait or that are parked.
std::optional<found_half> find(const cluster_questions& cluster, std::string_view topic,
                               const std::string& id) {
  constexpr std::int32_t same_hash_max = 64;
  std::optional<found_half> newest;
  for (const auto& broker : cluster.masters()) {
    const auto found = cluster.ask_broker<found_messages>(
      broker, cafmq::query_messages{{std::string{topic}}, id, same_hash_max});
    for_each_record(found.records.span(), [&](const record_view& record) {
      if (auto one = read(broker.name, record); one && one->facts.unique_key == id)
        newest = found_half{broker, std::move(*one), record.offset};
      const auto decision = parked_decision_of(record);
      if (decision && newest && newest->broker.name == broker.name
          && newest->offset == decision->parked)
        newest->decision = decision;
    });
  }
  return newest;
}

/// What a broker says of an end. Another one may be under way there.
transaction_end end(const cluster_questions& cluster, const found_half& half,
                    transaction_state state) {
  constexpr std::chrono::milliseconds between_questions{50};
  const auto& facts = half.transaction.facts;
  const end_transactions request{facts.producer_group, {{facts.unique_key, facts.half, state}}};
  const auto deadline =
    std::chrono::steady_clock::now() + cluster.core().config().mq_client_api_timeout;
  for (;;) {
    const auto answer = cluster.try_broker<transactions_ended>(half.broker, request);
    if (!answer && code_of(answer.error()) != errc::system_busy)
      refuse(half.broker, answer.error());
    const bool is_ending = state != transaction_state::unknown;
    if (answer && answer->ends.size() == 1
        && !(is_ending && answer->ends.front() == transaction_end::open))
      return answer->ends.front();
    if (std::chrono::steady_clock::now() > deadline)
      refuse(errc::request_timeout, "broker " + half.broker.name.value
                                      + " did not resolve the transaction of message "
                                      + facts.unique_key + " in time; check with cafmq transaction "
                                      + "show, and try again");
    std::this_thread::sleep_for(between_questions);
  }
}

bool was_delivered(const cluster_questions& cluster, const found_half& parked) {
  const auto& facts = parked.transaction.facts;
  const auto found = cluster.ask_broker<found_messages>(
    parked.broker, cafmq::query_messages{facts.queue.topic, facts.unique_key});
  bool is_there = false;
  for_each_record(found.records.span(), [&](const record_view& record) {
    is_there |= facts_of(record).unique_key == facts.unique_key;
  });
  return is_there;
}

/// The broker delivers a parked message when it records the commit.
transaction_end record_decision(const cluster_questions& cluster, found_half parked,
                                transaction_state state) {
  parked.transaction.facts.producer_group.value = transaction_group;
  parked.transaction.facts.half = parked.offset;
  return end(cluster, parked, state);
}

} // namespace

transaction_overview open_transactions(const cluster_questions& cluster, std::int32_t count_max) {
  transaction_overview all;
  all.unreachable = cluster.ask_each_master([&](const broker_info& broker) {
    const auto room = count_max - static_cast<std::int32_t>(all.transactions.size());
    auto found = cluster.ask_broker<cafmq::open_transactions>(broker, list_transactions{room});
    all.open += found.count;
    for (auto& one : found.transactions)
      all.transactions.push_back({broker.name, std::move(one), false, {}});
  });
  return all;
}

transaction_overview parked_transactions(const cluster_questions& cluster, std::int32_t count_max) {
  transaction_overview all;
  all.unreachable = cluster.ask_each_master([&](const broker_info& broker) {
    pull_messages question;
    question.group.value = tools_group;
    question.client.value = cluster.core().id();
    question.topic.value = parked_topic;
    question.count_max = pull_count_limit;
    std::map<queue_offset, waiting_transaction> parked; // a decision may follow anywhere
    for (;;) {
      const auto found = cluster.ask_broker<pulled_messages>(broker, question);
      if (found.next <= question.from) break;
      question.from = found.next;
      for_each_record(found.records.span(), [&](const record_view& record) {
        if (const auto decision = parked_decision_of(record)) parked.erase(decision->parked);
        if (auto one = read(broker.name, record)) parked.emplace(record.offset, std::move(*one));
      });
    }
    for (auto& [offset, one] : parked)
      if (std::ssize(all.transactions) < count_max) all.transactions.push_back(std::move(one));
  });
  all.open = std::ssize(all.transactions);
  return all;
}

waiting_transaction describe_transaction(const cluster_questions& cluster, const std::string& id) {
  if (auto parked = find(cluster, parked_topic, id); parked && !parked->decision)
    return std::move(parked->transaction);
  if (auto half = find(cluster, half_topic, id))
    if (end(cluster, *half, transaction_state::unknown) == transaction_end::open)
      return std::move(half->transaction);
  refuse_unknown_transaction(cluster, id);
}

transaction_end resolve_transaction(const cluster_questions& cluster, const std::string& id,
                                    transaction_state state) {
  const auto half = find(cluster, half_topic, id);
  auto how = half ? end(cluster, *half, state) : transaction_end::gone;
  if (how == transaction_end::committed || how == transaction_end::rolled_back) return how;
  const auto parked = find(cluster, parked_topic, id);
  if (!parked) refuse_unknown_transaction(cluster, id);
  if (const auto& decision = parked->decision)
    return decision->is_commit ? transaction_end::committed : transaction_end::rolled_back;
  const bool is_delivered = was_delivered(cluster, *parked);
  if (is_delivered) state = transaction_state::commit;
  if (state == transaction_state::unknown) return transaction_end::parked;
  how = record_decision(cluster, *parked, state);
  if (is_delivered || how == transaction_end::committed) return transaction_end::committed;
  if (state == transaction_state::commit)
    refuse(
      errc::topic_not_exist,
      "message " + id
        + " cannot be committed: its topic was deleted, or you may not send to it; roll it back");
  return how == transaction_end::rolled_back ? how : transaction_end::parked;
}

} // namespace cafmq::administration
