#include "runtime/admin/reconciliation.hpp"

#include <optional>
#include <set>
#include <tuple>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/same_write.hpp"
#include "actors/rules/site_move.hpp"
#include "config/cluster_changes.hpp"
#include "messages/admin/definitions.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/digest.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/codec/properties.hpp"
#include "messages/compaction.hpp"
#include "messages/consuming.hpp"
#include "messages/gateway_requests.hpp"
#include "messages/group_flow.hpp"
#include "messages/names.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/user_exchange.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/health_requests.hpp"
#include "runtime/admin/operation_requests.hpp"
#include "runtime/admin/topic_questions.hpp"
#include "runtime/admin/transaction_questions.hpp"
#include "runtime/format/table.hpp"
#include "runtime/storage/truncated_store.hpp"

namespace cafmq::reconciling {

namespace {

constexpr std::size_t in_flight_count_max = 32;
constexpr std::size_t in_flight_bytes_max = std::size_t{1} << 20;
constexpr std::int32_t transactions_max = 100'000;

enum class replay_mode : std::uint8_t { write, preview };

/// Whether the broker objects to this one request. After any other error, the next would fail too.
bool is_refusal(errc code) {
  return code == errc::message_illegal || code == errc::no_permission
         || code == errc::topic_not_exist || code == errc::invalid_parameter
         || code == errc::not_supported;
}

/// Each broker has a system topic with its name.
bool is_store_of(const store_directory& store, const broker_name& broker) {
  const auto text = store.read_small("config/topics.json");
  const auto own = read_topics_json(text ? text->value_or("") : "");
  return own && own->topics.contains({broker.value});
}

broker_info target_of(const cluster_questions& cluster, const store_directory& store,
                      const broker_name& broker) {
  if (!broker.value.empty()) return cluster.masters({.broker = broker.value}).front();
  auto [masters, missing] = cluster.find_masters();
  if (masters.size() == 1 && missing.empty()) return masters.front();
  std::erase_if(masters, [&](const auto& one) { return !is_store_of(store, one.name); });
  if (masters.size() != 1)
    refuse(errc::invalid_parameter, "no running master is that of " + store.description()
                                      + "; start it, or name another one with --broker");
  return masters.front();
}

std::string users_in(const broker_info& broker, const caf::expected<users_exchanged>& response) {
  if (!response) refuse(broker, response.error());
  return response->table;
}

/// Gives the users of a learner to each broker of its cluster, so that a revocation holds at once.
/// False: its master's users are unchanged.
bool merge_users_of(const cluster_questions& cluster, const site_replica& learner,
                    replay_mode mode) {
  const auto master = cluster.masters({.broker = learner.broker.value}).front();
  const auto exchange = [&](const std::string& digest, const std::string& table) {
    return exchange_users{master.cluster.value, digest, table};
  };
  const auto before = cluster.try_broker<users_exchanged>(master, exchange({}, {}));
  // The cluster has no users, or this is no operator. The learner's report says that it needs one.
  if (!before && is_refusal(code_of(before.error()))) return false;
  const auto known = sha256_hex(users_in(master, before));
  const broker_info source{master.cluster, learner.broker, learner.member, learner.address};
  const auto response = cluster.ask_broker<learner_response>(
    source, learner_request{{},
                            std::string{remoting::native_type<exchange_users>},
                            remoting::encode_native(exchange(known, {})),
                            true});
  const auto users =
    users_in(source, remoting::decode_native<users_exchanged>(response.body, SIZE_MAX));
  if (users.empty() || mode == replay_mode::preview) return !users.empty();
  auto brokers = cluster.brokers();
  std::erase_if(brokers, [&](const broker_info& one) { return one.cluster != master.cluster; });
  const auto after = cluster.ask_all<users_exchanged>(brokers, exchange(known, users));
  bool is_changed = false;
  for (std::size_t i = 0; i < brokers.size(); ++i)
    is_changed |= !users_in(brokers[i], after[i]).empty();
  return is_changed;
}

/// Users are not in the log. They come from the running learners, because a folder may belong to
/// another cluster. A learner reports its changes as a problem until its master has them.
void restore_users(const cluster_questions& cluster, reconciliation& report, replay_mode mode) {
  std::vector<site_listing> listings;
  for (auto& one : administration::name_servers(cluster))
    listings.push_back(std::move(one.site));
  std::set<std::string> restored;
  for (const auto& one : merged(listings)) {
    if (one.site.empty() || !is_running(one) || one.store_problem.empty()) continue;
    try {
      if (merge_users_of(cluster, one, mode))
        restored.insert("the changes of users in site " + one.site);
    } catch (const refused& end) {
      report.skipped.push_back("any changes of users at " + one.address + ": " + end.why.sentence);
    }
  }
  report.restored.insert(report.restored.end(), restored.begin(), restored.end());
}

class replay {
public:
  replay(const cluster_questions& cluster, broker_info master, const truncated_changes& changes,
         const std::function<void(const record_view&)>& on_sent, replay_mode mode)
      : cluster_(cluster), master_(std::move(master)), changes_(changes), on_sent_(on_sent),
        is_preview_(mode == replay_mode::preview) {
    auto link = cluster.ask<broker_link>(cluster.core().routes(), connect_broker{master_.address});
    if (!link) refuse(master_, link.error());
    link_ = std::move(*link);
    const auto shown = cluster.try_broker<broker_settings>(master_, get_settings{});
    has_tier_ = shown && !setting_in(*shown, "store.tieredStoreFilePath").value_or("").empty();
  }

  reconciliation run(store_directory& store) {
    restore_definitions();
    for (const auto& one : changes_.recalls)
      attempt("topic " + one.request.topic.value, [&] { recall(one); });
    list_undecided();
    repeat_rollbacks(is_store_of(store, master_.name));
    const auto read = read_truncated(store, [&](truncated_message one) {
      attempt("topic " + one.again.topic.value, [&] { enqueue(one.record, std::move(one.again)); });
      if (batches_.size() >= in_flight_count_max || bytes_ >= in_flight_bytes_max) flush();
    });
    if (!read) refuse(read.error());
    flush();
    return std::move(report_);
  }

private:
  void attempt(const std::string& subject, const std::function<void()>& work) {
    try {
      work();
    } catch (const refused& end) {
      if (!is_refusal(end.why.code)) throw;
      if (auto& one = report_.refused[subject]; one.count++ == 0) one.reason = end.why.sentence;
    }
  }

  void restore_definitions() {
    for (const auto& one : changes_.topics)
      if (!is_system_topic(one.first, master_.cluster, master_.name) && !is_of_group(one.first))
        attempt("topic " + one.first.value, [&] { restore_topic(one.second); });
    for (const auto& one : changes_.groups)
      attempt("group " + one.first.value, [&] { restore_group(one.first, one.second); });
    // Either may have been used since.
    for (const auto& one : changes_.deleted_topics)
      if (!is_of_group(one) && topic_at_master(one))
        report_.skipped.push_back("the deletion of topic " + one.value);
    for (const auto& one : changes_.deleted_groups)
      report_.skipped.push_back("the deletion of group " + one.value);
    if (changes_.has_settings) report_.skipped.emplace_back("a change of the broker's settings");
    // The group has gone on since, and other messages may have those offsets.
    for (const auto& [of, time] : changes_.resets)
      report_.skipped.push_back("the reset of group " + of.first.value + " in topic "
                                + of.second.value + ", at " + readable_time(time));
  }

  static bool is_of_group(const topic_name& topic) {
    return is_retry_topic(topic) || is_dead_letter_topic(topic);
  }

  std::optional<topic_config>& topic_at_master(const topic_name& topic) {
    if (const auto known = topics_.find(topic); known != topics_.end()) return known->second;
    const auto found = cluster_.try_broker<topic_configs>(master_, get_topic_configs{topic});
    if (!found && code_of(found.error()) != errc::topic_not_exist) refuse(master_, found.error());
    auto& entry = topics_[topic];
    if (found && !found->topics.empty()) entry = found->topics.front();
    return entry;
  }

  /// The master may have deleted any older topic. Without its response, it may have deleted all.
  wall_time_ms last_deletion() {
    if (!last_deletion_) {
      const auto known = cluster_.ask<broker_definitions>(link_, get_definitions{});
      if (!known && !is_refusal(code_of(known.error()))) refuse(master_, known.error());
      last_deletion_ = known ? known->last_deletion : INT64_MAX;
    }
    return *last_deletion_;
  }

  void set_topic(const topic_config& wanted) {
    topics_[wanted.topic] =
      is_preview_ ? wanted
                  : cluster_.ask_broker<topic_changed>(master_, update_topic{wanted}).config;
    report_.restored.push_back("topic " + wanted.topic.value);
  }

  /// Like a broker that has missed a change. A permission could close the topic to its messages.
  void restore_topic(const topic_config& own) {
    const auto there = topic_at_master(own.topic);
    if (!there && own.created > last_deletion()) return set_topic(own);
    if (!there)
      return report_.skipped.push_back("the creation of topic " + own.topic.value
                                       + ", which may have been deleted since");
    auto missed = changes_in(own);
    if (missed.erase(topic_field::perm) > 0 && own.perm != there->perm)
      report_.skipped.push_back("the permission of topic " + own.topic.value);
    auto wanted = *there;
    if (!missed.empty()) apply_missed_changes(wanted, missed);
    if (wanted != *there) set_topic(wanted);
  }

  /// Revisions only count changes, so they cannot tell which side has made the later one.
  void restore_group(const group_name& group, const group_settings& own) {
    const auto behavior = [](const group_settings& one) {
      return std::tie(one.consume_orderly, one.consume_enable, one.retry_times_max, one.attributes);
    };
    const group_settings usual;
    if (own.is_deleted || (own.revision == 0 && behavior(own) == behavior(usual))) return;
    const auto found = cluster_.ask<group_config>(link_, get_group_config{group});
    if (!found && code_of(found.error()) != errc::group_not_exist) refuse(master_, found.error());
    const auto there = found ? found->settings.value_or(usual) : usual;
    if (behavior(there) == behavior(own)) return;
    if (there.revision > 0 || behavior(there) != behavior(usual) || !own.consume_enable
        || own.attributes.contains(lane_parent_attribute))
      return report_.skipped.push_back("the settings of group " + group.value);
    if (!is_preview_)
      cluster_.ask_broker<group_updated>(
        master_, update_group{group,
                              own.retry_times_max,
                              1,
                              own.consume_orderly ? 1 : 0,
                              {own.attributes.begin(), own.attributes.end()}});
    report_.restored.push_back("group " + group.value);
  }

  /// Also of a timer that is set aside here: a replica without the recall may have resent it.
  void recall(const truncated_changes::recall& one) {
    if (is_preview_) return static_cast<void>(++report_.recalled);
    const auto done = cluster_.ask<message_recalled>(link_, one.request);
    const auto code = done ? errc::none : code_of(done.error());
    if (done)
      ++report_.recalled;
    else if (code != errc::message_not_found && code != errc::invalid_parameter
             && code != errc::topic_not_exist)
      refuse(master_, done.error());
    else if (!one.has_timer)
      report_.skipped.push_back("the recall of message " + one.request.unique_key
                                + ", which no longer waits at this broker");
  }

  /// A user who may only send leaves these transactions to their producers.
  void list_undecided() {
    try {
      for (const auto list :
           {administration::open_transactions, administration::parked_transactions})
        for (const auto& one : list(cluster_, transactions_max).transactions)
          if (one.broker == master_.name)
            undecided_.emplace(one.facts.unique_key, one.facts.queue.topic);
    } catch (const refused& end) {
      if (end.why.code != errc::no_permission) throw;
    }
  }

  /// The master has the half message and lacks the commit. A send would leave it open.
  bool commit_undecided(const record_view& record) {
    const std::string id{find_property(record.properties, property::unique_key)};
    if (!undecided_.contains({id, {std::string{record.topic}}})) return false;
    return decide(id, record.born_timestamp, transaction_state::commit)
           == transaction_end::committed;
  }

  /// Applications reuse ids. `gone`: this transaction is not open at the master.
  transaction_end decide(const std::string& id, wall_time_ms born, transaction_state state) {
    const auto listed = undecided_.lower_bound({id, {}});
    if (listed == undecided_.end() || listed->first != id) return transaction_end::gone;
    try {
      const auto half = administration::describe_transaction(cluster_, id);
      if (half.broker != master_.name || half.message.born_timestamp() != born)
        return transaction_end::gone;
      if (!is_preview_) return administration::resolve_transaction(cluster_, id, state);
      return state == transaction_state::commit ? transaction_end::committed
                                                : transaction_end::rolled_back;
    } catch (const refused& end) {
      // Only this broker can have it, so it does not matter whether another one is missing.
      if (end.why.code == errc::broker_not_exist)
        cluster_.masters({.broker = master_.name.value});
      else if (end.why.code != errc::message_not_found)
        throw;
      return transaction_end::gone; // its producer has just decided
    }
  }

  void repeat_rollbacks(bool is_own_master) {
    // A replica without the rollback may have resent the half message.
    for (const auto& one : changes_.rolled_back)
      attempt("transactions", [&] { roll_back(one.first, one.second); });
    for (const auto& one : changes_.rollbacks)
      attempt("transactions", [&] {
        if (!is_own_master || !roll_back_common(one))
          report_.skipped.push_back("the rollback of the message at offset "
                                    + std::to_string(one.offset.value) + " of " + one.topic.value
                                    + ", which cannot be read at this broker");
      });
  }

  bool roll_back(const std::string& id, wall_time_ms born) {
    if (decide(id, born, transaction_state::rollback) != transaction_end::rolled_back) return false;
    report_.restored.push_back("the rollback of message " + id);
    return true;
  }

  /// The record of a rollback has only an offset, which means the same message at the master if
  /// that is in the part of the log that both have. False: it is not.
  bool roll_back_common(const truncated_changes::rollback& one) {
    pull_messages request;
    request.group.value = tools_group;
    request.client.value = cluster_.core().id();
    request.topic = one.topic;
    request.from = one.offset;
    request.count_max = 1;
    const auto found = cluster_.try_broker<pulled_messages>(master_, request);
    if (!found && !is_refusal(code_of(found.error()))) refuse(master_, found.error());
    if (!found || found->records.empty()) return false;
    const auto half = check_record(found->records.span()).record;
    if (half.offset != one.offset || half.position >= one.common_end) return false;
    const std::string id{facts_of(half).unique_key};
    if (!roll_back(id, half.born_timestamp) && is_committed(half, id))
      report_.skipped.push_back("the rollback of message " + id + ", which was committed since");
    return true;
  }

  bool is_committed(const record_view& half, const std::string& id) {
    const topic_name topic{own_topic_of(half.properties)};
    if (!topic_at_master(topic)) return false;
    const auto found = cluster_.ask_broker<found_messages>(master_, query_messages{topic, id});
    bool is_found = false;
    for_each_record(found.records.span(), [&](const record_view& one) {
      is_found |= one.topic == topic.value && one.born_timestamp == half.born_timestamp;
    });
    return is_found;
  }

  void enqueue(const record_view& record, send_batch batch) {
    const auto& topic = topic_at_master(batch.topic);
    if (!topic && changes_.deleted_topics.contains(batch.topic)) return;
    if (!topic && is_of_group(batch.topic))
      set_topic({batch.topic, 1, 1, permission::read_write, 0, false, {}});
    if (!topic)
      refuse(errc::topic_not_exist,
             "broker " + master_.name.value + " does not have it; create it to get these messages");
    if (is_preview_ || commit_undecided(record)) return count_sent(record);
    if (is_compacted(*topic))
      batch = administration::as_key_copy(cluster_, std::move(batch), record.store_timestamp,
                                          record.position);
    batch.queue.value %= std::max(topic->write_queues, 1);
    bytes_ += batch.drafts.size();
    batches_.push_back(std::move(batch));
  }

  /// The master recognizes a repeated send only on its disk, and a key query also reads the tier.
  /// If that fails, a duplicate is better than a loss.
  void drop_stored() {
    auto batches = std::exchange(batches_, {});
    std::vector<query_messages> queries(batches.size());
    std::ranges::transform(batches, queries.begin(), [](const send_batch& one) {
      const auto properties = check_record(one.drafts.span()).record.properties;
      return query_messages{one.topic,
                            std::string{find_property(properties, property::unique_key)}};
    });
    const auto found = cluster_.ask_many<found_messages>(master_, queries);
    for (std::size_t i = 0; i < batches.size(); ++i) {
      const auto sent = check_record(batches[i].drafts.span()).record;
      bool is_stored = false;
      if (found[i] && !queries[i].key.empty())
        for_each_record(found[i]->records.span(), [&](const record_view& one) {
          is_stored |= one.topic == sent.topic && is_same_write(one, sent);
        });
      is_stored ? count_sent(sent) : batches_.push_back(std::move(batches[i]));
    }
  }

  void flush() {
    if (is_preview_) return;
    if (has_tier_) drop_stored();
    const auto batches = std::exchange(batches_, {});
    bytes_ = 0;
    const auto receipts = cluster_.ask_many<send_receipt>(master_, batches);
    for (std::size_t i = 0; i < batches.size(); ++i)
      attempt("topic " + batches[i].topic.value, [&] {
        if (!receipts[i]) refuse(master_, receipts[i].error());
        if (receipts[i]->status != send_status::send_ok)
          refuse(errc::service_not_available,
                 "the master stored a message without confirmation from a second replica");
        count_sent(check_record(batches[i].drafts.span()).record);
      });
  }

  void count_sent(const record_view& record) {
    ++report_.sent;
    on_sent_(record);
  }

  const cluster_questions& cluster_;
  broker_info master_;
  const truncated_changes& changes_;
  const std::function<void(const record_view&)>& on_sent_;
  const bool is_preview_;
  broker_link link_;
  bool has_tier_ = false;
  std::map<topic_name, std::optional<topic_config>> topics_;
  std::optional<wall_time_ms> last_deletion_;
  std::set<std::pair<std::string, topic_name>> undecided_;
  std::vector<send_batch> batches_;
  std::size_t bytes_ = 0;
  reconciliation report_;
};

result<reconciliation> run_replay(const client& through, store_directory& store,
                                  const broker_name& broker,
                                  const std::function<void(const record_view&)>& on_sent,
                                  replay_mode mode) {
  return result_of([&] {
    const auto changes = read_truncated_changes(store);
    if (!changes) refuse(changes.error());
    const cluster_questions cluster{through.core()};
    reconciliation report;
    if (!changes->paths.empty()) {
      const auto master = target_of(cluster, store, broker);
      report = replay{cluster, master, *changes, on_sent, mode}.run(store);
      report.master = master.name;
      report.paths = changes->paths;
    }
    restore_users(cluster, report, mode);
    if (report.refused.empty() && mode == replay_mode::write)
      for (const auto& path : changes->paths)
        if (const auto removed = store.remove(path); !removed) refuse(removed.error());
    return report;
  });
}

} // namespace

} // namespace cafmq::reconciling

namespace cafmq {

result<reconciliation> reconcile(const client& through, store_directory& store,
                                 const broker_name& broker,
                                 const std::function<void(const record_view&)>& on_sent) {
  return reconciling::run_replay(through, store, broker, on_sent, reconciling::replay_mode::write);
}

result<reconciliation>
preview_reconciliation(const client& through, store_directory& store, const broker_name& broker,
                       const std::function<void(const record_view&)>& on_sent) {
  return reconciling::run_replay(through, store, broker, on_sent,
                                 reconciling::replay_mode::preview);
}

} // namespace cafmq
