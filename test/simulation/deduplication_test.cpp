#include "actors/rules/key_placement.hpp"
#include "actors/rules/queue_layout.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/recall.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/deduplication.hpp"
#include "messages/master_probe.hpp"
#include "messages/transactions.hpp"
#include "simulation/live_stage.hpp"
#include "support/keyed_sends.hpp"

namespace cafmq::deduplicating_topics_test {

using namespace live_testing;
using namespace std::chrono_literals;
using test::one_property;

struct keyed_stage : live_stage {
  int last_id = 0;

  keyed_stage() { deduplicate("a"); }
  void deduplicate(const std::string& name, const char* window = "10m") {
    topic_config topic;
    topic.topic = {"orders"};
    topic.read_queues = topic.write_queues = 1;
    topic.attributes[deduplication_attribute] = window;
    must<topic_changed>(update_topic{topic}, name);
    system.advance(2s);
  }
  /// Each message has a new id, and its key as its body.
  send_batch keyed(const texts& keys, const std::string& properties = {}, const char* more = "") {
    std::vector<test::keyed_message> messages;
    for (const auto& key : keys)
      messages.push_back(
        {std::to_string(++last_id), key, key + more, properties, system.wall_now()});
    return test::keyed_batch(messages);
  }
  caf::expected<send_receipt> attempt(const send_batch& batch, const std::string& name = "a") {
    return system.await<send_receipt>(broker(name), batch, 10s);
  }
  std::ptrdiff_t repeats(const texts& keys, const std::string& name = "a") {
    const auto receipt = must<send_receipt>(keyed(keys), name);
    REQUIRE_FALSE(failure_among(receipt.messages));
    return std::ranges::count(receipt.messages, repeat_kind::same_key, &stored_message::repeat);
  }
  texts on_both() {
    auto all = bodies("a");
    std::ranges::copy(bodies("b"), std::back_inserter(all));
    std::ranges::sort(all);
    return all;
  }
  transaction_decision begin(const char* more = "") {
    auto half = keyed({"key"}, {}, more);
    half.half = true;
    return {std::to_string(last_id), must<send_receipt>(half).first_offset};
  }
  transaction_end decide(transaction_decision which, transaction_state state) {
    which.state = state;
    return must<transactions_ended>(end_transactions{{"producers"}, {which}}).ends.at(0);
  }
};

const texts digits{"0", "1", "2", "3", "4", "5", "6", "7"};

TEST_CASE_FIXTURE(keyed_stage,
                  "deduplication: a repeat gets the first receipt, until the window ends") {
  const auto first = must<send_receipt>(keyed({"key"}));
  restart();
  const auto again = must<send_receipt>(keyed({"new", "key", "new"}));
  REQUIRE(again.messages.size() == 3);
  CHECK(again.messages[1].position == first.first_position);
  CHECK(again.messages[1].first_id == "1");
  CHECK(again.messages[2].offset == again.messages[0].offset);
  CHECK(reason_of(attempt(keyed({"third", "key"}, {}, "!")).error()) == error_reason::key_conflict);
  caf::anon_send(broker("a"), send_oneway{keyed({"key", "one way"})});
  system.advance(590s);
  CHECK(bodies("a") == texts{"key", "new", "one way"});
  int notes = 0;
  const auto records = pull("a", std::string{repeats_topic});
  for_each_record(records.span(), [&](const auto& one) { notes += read_repeat_note(one) ? 1 : 0; });
  CHECK(notes == 3);
  CHECK(repeats({"key"}) == 1);
  system.advance(10s);
  CHECK(repeats({"key"}) == 0);
}

TEST_CASE_FIXTURE(keyed_stage, "deduplication: a resent message is no repeat, and takes its key") {
  CHECK(repeats({"held"}) == 0);
  auto resent = keyed({"held", "free"}, {}, "!");
  resent.producer_group.value = tools_group;
  must<send_receipt>(resent);
  CHECK(must<send_receipt>(keyed({"free"}, {}, "!")).messages.size() == 1);
  CHECK(bodies("a") == texts{"free!", "held", "held!"});
}

TEST_CASE_FIXTURE(keyed_stage, "deduplication: only the first commit of a key is delivered") {
  const auto first = begin();
  CHECK(reason_of(attempt(keyed({"key"}, {}, "!")).error()) == error_reason::key_conflict);
  CHECK(decide(first, transaction_state::rollback) == transaction_end::rolled_back);
  const auto second = begin("!"), third = begin("!"), fourth = begin("!");
  CHECK(decide(second, transaction_state::rollback) == transaction_end::rolled_back);
  for (const auto& one : {fourth, third, begin("!")})
    CHECK(decide(one, transaction_state::commit) == transaction_end::committed);
  CHECK(decide(begin("!"), transaction_state::commit) == transaction_end::committed);
  CHECK(bodies("a") == texts{"key!"});
}

TEST_CASE_FIXTURE(keyed_stage,
                  "deduplication: a recalled timer can be sent again, with the same id") {
  const auto due = system.wall_now() + 20'000;
  const auto timer = keyed({"key"}, one_property(property::deliver_at, std::to_string(due)));
  must<send_receipt>(timer);
  CHECK(must<send_receipt>(keyed({"key"})).messages.at(0).due == due);
  must<message_recalled>(recall_message{"1", {"orders"}});
  CHECK(must<send_receipt>(timer).messages.empty());
  restart();
  system.advance(30s);
  CHECK(bodies("a") == texts{"key"});
  CHECK(repeats({"key"}) == 1);
}

TEST_CASE_FIXTURE(keyed_stage,
                  "deduplication: a full table refuses new keys, and confirms repeats") {
  config.store.deduplication_keys_max = 2;
  add("small");
  must<topic_deleted>(delete_topic{{"orders"}});
  deduplicate("small");
  CHECK(repeats({"0", "1"}, "small") == 0);
  CHECK(code_of(attempt(keyed({"2"}), "small").error()) == errc::system_busy);
  const auto mixed = must<send_receipt>(keyed({"1", "2"}), "small").messages;
  CHECK(mixed.at(0).repeat == repeat_kind::same_key);
  CHECK(mixed.at(1).problem == static_cast<std::uint8_t>(errc::system_busy));
}

TEST_CASE_FIXTURE(keyed_stage, "deduplication: a key has one home, and fails while that is down") {
  deduplicate("b");
  CHECK(repeats(digits, "a") == 0);
  CHECK(repeats(digits, "b") == 8);
  CHECK(bodies("a") == digits); // where they were sent to, in their order
  CHECK(bodies("b").empty());
  kill("b");
  CHECK(repeats(digits, "a") == 8);
  const texts fresh{"a", "b", "c", "d"};
  const auto partly = must<send_receipt>(keyed(fresh)).messages;
  for (std::size_t i = 0; i < fresh.size(); ++i)
    CHECK((partly.at(i).problem == 0) == (java_hash(fresh[i]) % 2 == 0));
  REQUIRE_FALSE(start("b"));
  system.advance(2s);
  CHECK(repeats(digits, "b") == 8);
}

TEST_CASE_FIXTURE(keyed_stage, "deduplication: a key is stored once in any message group") {
  deduplicate("b");
  const auto route = system.ask<topic_route>(name_server("names"), get_topic_route{{"orders"}});
  REQUIRE(route);
  for (const auto* group : {"0", "1"})
    for (const auto& key : digits) {
      auto batch = keyed({key}, one_property(property::sharding_key, group));
      batch.layout = fingerprint_of(queues_for_keys(*route));
      must<send_receipt>(batch, *group == '0' ? "a" : "b");
    }
  CHECK(bodies("a") == digits);
  CHECK(bodies("b").empty());
}

TEST_CASE_FIXTURE(keyed_stage, "deduplication: an expired key is stored where it is sent to") {
  deduplicate("a", "1s");
  deduplicate("b", "1s");
  CHECK(repeats(digits, "a") == 0);
  system.advance(2s); // the referrals still count
  CHECK(repeats(digits, "b") == 0);
  CHECK(bodies("a") == digits);
  CHECK(bodies("b") == digits);
}

TEST_CASE_FIXTURE(keyed_stage, "deduplication: a home without a window refuses its keys") {
  deduplicate("b");
  auto plain = topic_on("b");
  plain.attributes.erase(deduplication_attribute);
  must<topic_changed>(update_topic{plain}, "b");
  system.advance(2s);
  CHECK(sentence(attempt(keyed({"1"})).error()).find("the same window") != std::string::npos);
  CHECK(on_both().empty());
}

TEST_CASE_FIXTURE(keyed_stage,
                  "deduplication: a decision follows its half message to the key's home") {
  deduplicate("b");
  for (const auto& key : digits) {
    auto half = keyed({key});
    half.half = true;
    const auto receipt = must<send_receipt>(half);
    CHECK(decide({std::to_string(last_id), receipt.first_offset}, transaction_state::commit)
          == transaction_end::committed);
  }
  CHECK(on_both() == digits);
  CHECK(bodies("b").size() == 4);
}

TEST_CASE_FIXTURE(keyed_stage, "deduplication: keys survive an added broker, and a drain") {
  CHECK(repeats(digits) == 0);
  deduplicate("b");
  CHECK(repeats(digits, "b") == 8);
  CHECK(bodies("b").empty());
  must<group_updated>(update_group{{"billing"}});
  commit(8);
  change({"drainTo=b"});
  CHECK(await_settled().unread.empty());
  system.advance(3s);
  kill("a");
  system.advance(3s);
  CHECK(repeats(digits, "b") == 8);
  CHECK(reason_of(attempt(keyed({"0"}, {}, "!"), "b").error()) == error_reason::key_conflict);
  CHECK(repeats({"new"}, "b") == 0);
  CHECK(bodies("b") == texts{"new"});
  system.advance(10min);
  CHECK(repeats(digits, "b") == 0);
}

TEST_CASE_FIXTURE(live_stage,
                  "D12: a broker that is closed for sends confirms what it has stored") {
  auto stored_before = message("first"), other = message("second");
  const auto receipt = must<send_receipt>(stored_before);
  change({"brokerPermission=4"});
  stored_before.repeated = other.repeated = true;
  CHECK(must<send_receipt>(stored_before).first_position == receipt.first_position);
  CHECK(code_of(system.await<send_receipt>(broker("a"), other, 10s).error())
        == errc::no_permission);
  CHECK(bodies("a") == texts{"first"});
}

TEST_CASE_FIXTURE(live_stage, "D13: a broker says which masters respond to the name server") {
  must<topic_changed>(update_topic{topic_on("a")}, "b");
  system.advance(1s);
  const auto masters = [&] {
    std::string names;
    for (const auto& one : must<send_receipt>(master_probe({"orders"}), "b").messages)
      names += one.broker.value;
    return names;
  };
  CHECK(masters() == "ab");
  freeze("a", true);
  system.advance(900ms);
  CHECK(masters() == "ab");
  system.advance(700ms);
  CHECK(masters() == "b");
}

TEST_CASE_FIXTURE(live_stage,
                  "D13: a retry finds its copy after the proxies have chosen another broker") {
  auto batch = message("first");
  batch.sender_code = 7;
  const auto receipt = must<send_receipt>(batch);
  must<topic_changed>(update_topic{topic_on("a")}, "b");
  system.advance(1s);
  batch.id_brokers = 2;
  const auto again = must<send_receipt>(batch, "b").messages;
  CHECK(again.at(0).broker.value == "a");
  CHECK(again.at(0).position == receipt.first_position);
  freeze("a", true);
  auto next = message("second");
  next.sender_code = 7;
  next.id_brokers = 2;
  const auto begun = system.wall_now();
  CHECK(system.await<send_receipt>(broker("b"), next, 2s));
  CHECK(system.wall_now() - begun >= 1'000); // until the name server has missed it, too
  CHECK(bodies("b") == texts{"second"});
}

} // namespace cafmq::deduplicating_topics_test
