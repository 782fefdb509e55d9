#include "runtime/testing/scenario/client_check.hpp"

#include "actors/rules/client_traits.hpp"
#include "messages/compaction.hpp"
#include "messages/errors.hpp"
#include "messages/filter/property_filter.hpp"
#include "messages/names.hpp"
#include "runtime/testing/scenario/outbox.hpp"
#include "runtime/testing/simulation/client_imitation.hpp"

namespace cafmq::scenario {

namespace {

class client_checker {
public:
  client_checker(const story& of, std::vector<config_fault>& faults) : of_(of), faults_(faults) {}

  void run(const client_role& client) {
    const auto path = "clients." + client.name + ".";
    const auto* member = std::get_if<member_role>(&client.does);
    if (member) {
      check_member(path, *member);
      if (member->crashes_every > 0 && client.sdk.empty())
        fault(path + "crashesEvery", "is for clients with the key sdk");
      if (!member->zone.empty() && client.sdk != "remoting")
        fault(path + "zone", R"(is for Apache's remoting client; add "sdk": "remoting")");
    } else if (const auto& asker = std::get<sender_role>(client.does);
               asker.asks.count() > 0
               && (asker.batch > 1 || asker.in_order || asker.transactions
                   || asker.delay.count() > 0)) {
      fault(path + "asks", "is for unordered, undelayed messages that are sent one at a time; omit "
                           "batch, inOrder, transactions and delay");
    } else if (const auto& sender = std::get<sender_role>(client.does);
               sender.delay.count() > 0 && (sender.batch > 1 || sender.in_order)) {
      fault(path + "delay",
            "is for unordered messages that are sent one at a time; omit batch and inOrder");
    } else if (sender.transactions
               && (sender.batch > 1 || sender.in_order || sender.delay.count() > 0)) {
      fault(path + "transactions", "are for unordered, undelayed messages that are sent one at a "
                                   "time; omit batch, inOrder and delay");
    }
    if (!member) check_deferral(path, std::get<sender_role>(client.does));
    if (!member) check_message_groups(path, client);
    if (!member) check_outbox(path, std::get<sender_role>(client.does));
    if (!client.sdk.empty()) check_sdk(path, client);
    if (!client.imitates.empty()) check_imitation(path + "imitates", client);
    const auto native_only = member ? member->pops : std::get<sender_role>(client.does).asks;
    if (uses_remoting(client) && native_only.count() > 0)
      fault(path + (member ? "pops" : "asks"),
            "needs the native protocol; remove the setting protocol");
  }

  void run(const application_role& application) {
    const auto path = "clients." + application.name + ".";
    if (application.command.empty() || application.command.front().empty())
      fault(path + "run", R"(needs a program and its arguments, such as ["java", "Billing.java"])");
    if (application.group.empty() && !application.topic.empty())
      fault(path + "consumes", "needs the key group");
    if (application.group.empty()) return;
    if (const auto named = check_name(group_name{application.group}); !named)
      fault(path + "group", cafmq::sentence(named.error()));
    for (const auto& client : of_.clients)
      if (const auto* member = std::get_if<member_role>(&client.does);
          member ? member->group == application.group : client.name == application.group)
        return fault(path + "group", "is also used by " + client.name
                                       + ", whose checks differ from a program's; rename one");
  }

private:
  void fault(std::string path, std::string problem) {
    faults_.push_back({"", std::move(path), std::move(problem), ""});
  }

  void check_member(const std::string& path, const member_role& member) {
    if (const auto named = check_name(group_name{member.group}); !named)
      fault(path + "group", cafmq::sentence(named.error()));
    if (member.pops.count() > 0 && member.broadcasting)
      fault(path + "pops", "shares messages, and a broadcasting member gets all; omit one");
    if (member.filter.empty()) return;
    if (member.tags != "*") fault(path + "filter", "cannot be combined with tags; omit tags");
    if (const auto read = property_filter::parse(member.filter); !read)
      fault(path + "filter", cafmq::sentence(read.error()));
  }

  void check_deferral(const std::string& path, const sender_role& sender) {
    if (sender.is_undecided && !sender.transactions)
      fault(path + "undecided", R"(is for transactions; add "transactions": true)");
    if (sender.delay_level > 0
        && (sender.batch > 1 || sender.in_order || sender.transactions || sender.delay.count() > 0
            || sender.asks.count() > 0))
      fault(path + "delayLevel",
            "cannot be combined with batch, inOrder, transactions, delay or asks");
  }

  void check_outbox(const std::string& path, const sender_role& sender) {
    if (sender.sends_per_key == 0 && (sender.keys_per_round > 1 || !sender.outbox.empty()))
      fault(path + "sendsPerKey", "is needed for keysPerRound and outbox");
    if (sender.sends_per_key > 0
        && (sender.asks.count() > 0 || type_of_topic(of_, sender.topic) == "LITE"))
      fault(path + "sendsPerKey", "cannot be combined with asks or a topic of type LITE");
    if (sender.reuses_id && sender.sends_per_key == 0 && window_of(of_, sender.topic).count() > 0)
      fault(path + "reusesId", "gives all messages one deduplication key; add sendsPerKey");
    const auto differs = [&](const client_role& client) {
      const auto* other = std::get_if<sender_role>(&client.does);
      return other != nullptr && other->outbox == sender.outbox
             && other->body_bytes != sender.body_bytes;
    };
    if (!sender.outbox.empty() && std::ranges::any_of(of_.clients, differs))
      fault(path + "outbox", "is shared with a producer that has another size");
  }

  void check_imitation(const std::string& path, const client_role& client) {
    if (client.sdk.empty()
        && !(uses_remoting(client) && std::holds_alternative<member_role>(client.does)))
      return fault(path, "needs sdk, or a consumer with the setting protocol=ROCKETMQ");
    std::vector<std::string_view> names;
    for (const auto& row : grpc_clients())
      if (uses_grpc(client)) names.push_back(row.name);
    for (const auto& row : remoting_clients())
      if (!uses_grpc(client) && simulation::imitable_client(row.name) != nullptr)
        names.push_back(row.name);
    if (std::ranges::count(names, client.imitates) > 0) return;
    std::string text = "must be one of:";
    for (const auto name : names)
      text.append(" ").append(name);
    fault(path, text);
  }

  void check_sdk(const std::string& path, const client_role& client) {
    const auto* member = std::get_if<member_role>(&client.does);
    if (!uses_grpc(client) && client.sdk != "remoting")
      return fault(path + "sdk", "must be grpc or remoting");
    if (!uses_grpc(client) && member != nullptr && member->pops.count() == 0)
      fault(
        path + "sdk",
        "remoting is for producers, and for consumers with pops; others use the setting protocol");
    const bool has_retry_limit = member != nullptr && !uses_grpc(client)
                                 && !setting(client.settings, "maxReconsumeTimes").empty();
    if (client.settings.size() > (has_retry_limit ? 1U : 0U))
      fault(path + "settings", "are those of CafMQ's client; omit them or sdk");
    if (member != nullptr) {
      if (member->broadcasting) fault(path + "sdk", "cannot be combined with broadcasting");
      return;
    }
    const auto& own = std::get<sender_role>(client.does);
    if (own
        != sender_role{.topic = own.topic,
                       .every = own.every,
                       .messages = own.messages,
                       .body_bytes = own.body_bytes,
                       .in_order = own.message_groups > 0,
                       .delay = own.delay,
                       .transactions = own.transactions && uses_grpc(client),
                       .numbered = own.numbered,
                       .reuses_id = own.reuses_id,
                       .message_groups = own.message_groups,
                       .tags = own.tags,
                       .priorities = own.priorities,
                       .sends_per_key = own.sends_per_key,
                       .keys_per_round = own.keys_per_round,
                       .outbox = own.outbox})
      fault(path + "sdk", "takes only every, messages, size, numbered, tags, priorities, delay, "
                          "reusesId, sendsPerKey, keysPerRound, outbox, inOrder with "
                          "messageGroups, and for grpc transactions");
  }

  void check_message_groups(const std::string& path, const client_role& client) {
    const auto& sender = std::get<sender_role>(client.does);
    const auto type = type_of_topic(of_, sender.topic);
    if (sender.message_groups > 0 && (!sender.in_order || sender.batch > 1))
      fault(path + "messageGroups", "needs inOrder, and no batch");
    if ((type == "PRIORITY") != (sender.priorities > 0))
      fault(path + "priorities", "are needed for a topic of type PRIORITY, and only there");
    else if (sender.priorities > 0 && (sender.in_order || sender.batch > 1))
      fault(path + "priorities", "cannot be combined with inOrder or batch");
    else if (!type.empty() && sender.message_groups + sender.priorities == 0)
      fault(path + "sends", "names a topic of type " + type + "; add messageGroups");
    if (is_compacted(of_, sender.topic) && sender.keys == 0)
      fault(path + "sends", "names a compacted topic; add keys");
    if (type == "LITE" && !uses_grpc(client))
      fault(path + "sends", R"(names a topic of type LITE; add "sdk": "grpc")");
  }

  const story& of_;
  std::vector<config_fault>& faults_;
};

} // namespace

std::vector<config_fault> check_client_keys(const story& of, const client_role& client) {
  std::vector<config_fault> faults;
  client_checker{of, faults}.run(client);
  return faults;
}

std::vector<config_fault> check_client_keys(const story& of, const application_role& application) {
  std::vector<config_fault> faults;
  client_checker{of, faults}.run(application);
  return faults;
}

} // namespace cafmq::scenario
