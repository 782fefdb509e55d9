#include "batching_fixture.hpp"
#include "messages/master_probe.hpp"

namespace send_batcher_doubts_test {

using namespace cafmq;
using namespace std::chrono_literals;
using cafmq::test::batch, cafmq::test::bodies_of, cafmq::test::unique_key_in;
using fixture = cafmq::test::batching_fixture;

// Sends that got no answer, so that nobody knows whether they are stored.

TEST_CASE_FIXTURE(fixture, "D13: a send without an answer is repeated in its queue, and marked") {
  sends.show(view_of({"a"}, {"a"}, 4), now);
  send(1, send_mode::async);
  auto first = next_batch();
  CHECK_FALSE(first.request.repeated);
  sends.show(view_of({"a"}, {}, 4), now);
  now += 1s; // no other broker: it waits
  sends.expire(now);
  CHECK(sends.take_batches().empty());
  sends.show(view_of({"a"}, {"a"}, 4), now);
  auto second = next_batch();
  CHECK(second.request.repeated);
  CHECK(second.request.queue == first.request.queue);
  CHECK(unique_key_in(second) == unique_key_in(first));
  sends.succeeded(second.number, {send_status::send_ok, {7}, {0}, 0});
  REQUIRE(ends.size() == 1);
  CHECK(ends[0].results[0].queue_offset() == 7);
}

TEST_CASE_FIXTURE(fixture, "D12: no answer ends as unknown, whatever was said last") {
  auto a = view_of({"a"}, {"a"}, 1), unlinked = view_of({"a"}, {}, 1);
  queue_choice chosen{.queue = {{"orders"}, {"a"}, {0}}};
  sends.show(a, now);
  send_chosen(chosen);
  CHECK(sends.take_batches().size() == 1);
  sends.show(unlinked, now);
  sends.show(a, now);
  sends.failed(next_batch().number, make_error(errc::no_permission, "it is read-only now"), now);
  REQUIRE(ends.size() == 1);
  CHECK(ends[0].code == errc::outcome_unknown);
  CHECK(ends[0].sentence.find("it is read-only now") == 0);
  send_chosen(chosen);
  CHECK(sends.take_batches().size() == 1);
  sends.show(unlinked, now);
  send_chosen(chosen); // never sent
  now += config.send_msg_timeout;
  sends.expire(now);
  REQUIRE(ends.size() == 3);
  std::multiset<errc> codes{ends[1].code, ends[2].code};
  CHECK(codes == std::multiset<errc>{errc::broker_not_exist, errc::outcome_unknown});
  sends.show(a, now);
  send_chosen(chosen);
  CHECK(sends.take_batches().size() == 1);
  send_chosen(chosen);
  CHECK(sends.abandon() == 2);
  CHECK(ends[3].code == errc::outcome_unknown);
  CHECK(ends[4].code == errc::client_closed);
}

TEST_CASE_FIXTURE(fixture,
                  "send_batcher: a broker that takes nothing for now keeps a doubtful send") {
  sends.show(view_of({"a"}, {"a"}, 4), now);
  send(1);
  auto first = next_batch();
  sends.show(view_of({"a"}, {}, 4), now);
  sends.show(view_of({"a"}, {"a"}, 4), now);
  for (int i = 0; i < 10; ++i) {
    auto again = next_batch();
    CHECK(again.request.queue == first.request.queue);
    sends.failed(again.number, make_error(errc::system_busy), now);
    CHECK(sends.take_batches().empty()); // not in a circle
    sends.expire(now += 50ms);
  }
  sends.succeeded(next_batch().number, {});
  CHECK(ends.size() == 1);
}

TEST_CASE_FIXTURE(fixture, "send_batcher: a broker that is stopping is waited for, in every mode") {
  for (auto mode : {send_mode::sync, send_mode::async}) {
    sends.show(view_of({"a"}, {"a"}, 2), now);
    sends.accept(one(mode), now);
    sends.failed(next_batch().number, make_error(errc::service_not_available), now);
    CHECK(sends.take_batches().empty());
    sends.show(view_of({"a"}, {}, 2), now);
    sends.expire(now += 1s);
    sends.show(view_of({"a"}, {"a"}, 2), now);
    auto again = next_batch();
    CHECK_FALSE(again.request.repeated); // it was refused, so it is not stored
    sends.succeeded(again.number, {});
  }
  CHECK(ends.size() == 2);
}

TEST_CASE_FIXTURE(fixture, "send_batcher: only neighbours are repeated together, one request after "
                           "the other") {
  sends.show(view_of({"a"}, {"a"}, 1), now);
  send(1);
  auto first = next_batch();
  sends.accept(one(send_mode::sync, "before"), now);
  sends.accept(one(send_mode::oneway, "once"), now);
  sends.accept(one(send_mode::sync, "behind"), now);
  sends.succeeded(first.number, {});
  CHECK(next_batch().request.count == 3);
  sends.show(view_of({"a"}, {}, 1), now);
  sends.show(view_of({"a"}, {"a"}, 1), now);
  send(1);
  for (std::string body : {"before", "behind", "body"}) {
    auto again = next_batch();
    CHECK(bodies_of(again) == std::vector<std::string>{body});
    CHECK(again.request.repeated == (body != "body"));
    sends.succeeded(again.number, {});
  }
  CHECK(sends.idle());
}

TEST_CASE_FIXTURE(fixture, "D13: a send without a response stays at a master that others reach") {
  sends.show(view_of({"a", "b"}, {"a", "b"}, 2), now);
  send(1);
  CHECK(next_batch().broker == link("a"));
  SUBCASE("it is silent") {}
  SUBCASE("its link is lost") { sends.show(view_of({"a", "b"}, {"b"}, 2), now); }
  send_receipt reached;
  reached.messages.emplace_back().broker = {"a"};
  int asked = 0;
  for (const auto start = now; now < start + config.send_msg_timeout;) {
    CHECK(ends.empty());
    sends.expire(now += 50ms);
    for (const auto& one : sends.take_batches()) {
      REQUIRE(is_master_probe(one.request));
      CHECK(one.broker == link("b"));
      if (++asked % 2 == 0)
        sends.succeeded(one.number, reached);
      else
        sends.failed(one.number, make_error(errc::service_not_available), now);
    }
  }
  CHECK(asked > 1);
  REQUIRE(ends.size() == 1);
  CHECK(ends[0].code == errc::outcome_unknown);
}

TEST_CASE_FIXTURE(fixture, "send_batcher: what is under way to a frozen broker goes to another "
                           "within the timeout, but stays in a chosen queue") {
  sends.show(view_of({"a", "b"}, {"a", "b"}, 2), now);
  const auto silence_max = config.send_msg_timeout / silent_part_of_timeout;
  send(1);
  auto silent = next_batch();
  send_chosen({.queue = {{"orders"}, {"a"}, {1}}});
  CHECK(next_batch().broker == silent.broker);
  sends.expire(now);
  for (const auto start = now; now + 50ms < start + silence_max;) {
    sends.expire(now += 50ms);
    CHECK(sends.take_batches().empty());
  }
  sends.expire(now += 50ms);
  const auto probe = next_batch();
  REQUIRE(is_master_probe(probe.request));
  SUBCASE("the name server misses it, too") { sends.succeeded(probe.number, {}); }
  SUBCASE("the other broker is Apache's") {
    sends.failed(probe.number, make_error(errc::system_error), now);
  }
  sends.expire(now += 50ms);
  auto moved = next_batch();
  CHECK(moved.broker == link("b"));
  CHECK(unique_key_in(moved) == unique_key_in(silent));
  sends.succeeded(moved.number, {});
  sends.succeeded(silent.number, {}); // too late: the send has ended
  CHECK(ends.size() == 1);
  sends.expire(now += config.send_msg_timeout);
  REQUIRE(ends.size() == 2);
  CHECK(ends[1].code == errc::outcome_unknown);
}

TEST_CASE_FIXTURE(fixture, "D13: a send without a response leaves a broker that has no master") {
  sends.show(view_of({"a", "b"}, {"a", "b"}, 2), now);
  send(1);
  auto lost = next_batch();
  sends.show(view_of({"b"}, {"b"}, 2), now);
  sends.wake(now += return_wait);
  auto moved = next_batch();
  CHECK(moved.broker == link("b"));
  CHECK(unique_key_in(moved) == unique_key_in(lost));
  sends.succeeded(moved.number, {});
  CHECK(ends.size() == 1);
}

TEST_CASE_FIXTURE(fixture,
                  "send_batcher: each send gets the result that the receipt lists for it") {
  sends.show(view_of({"a"}, {"a"}, 1), now);
  send(1);
  const auto first = next_batch();
  send(3);
  sends.succeeded(first.number, {});
  const stored_message repeat{{2}, {40}, {4'000}, 0, 0, repeat_kind::same_key, "first id", {"b"}};
  sends.succeeded(
    next_batch().number,
    receipt_of(
      {}, {repeat, failed_message(make_error(errc::service_not_available)), {{0}, {1}, {100}}}));
  REQUIRE(ends.size() == 4);
  const auto& repeated = ends[1].results.at(0);
  CHECK(repeated.is_repeat());
  CHECK(repeated.msg_id() == "first id");
  CHECK(repeated.queue() == message_queue{{"orders"}, {"b"}, {2}});
  CHECK(repeated.queue_offset() == 40);
  CHECK(ends[2].code == errc::service_not_available);
  CHECK_FALSE(ends[3].results.at(0).is_repeat());
  CHECK(ends[3].results.at(0).queue_offset() == 1);
}

TEST_CASE_FIXTURE(fixture,
                  "send_batcher: what waits for a silent broker goes to one that answers") {
  sends.show(view_of({"a", "b"}, {"a", "b"}, 1), now);
  send_chosen({.queue = {{"orders"}, {"a"}, {0}}});
  CHECK(sends.take_batches().size() == 1);
  send(1); // behind it
  CHECK(sends.take_batches().empty());
  for (int i = 0; i < 16; ++i)
    sends.expire(now += 50ms);
  auto moved = next_batch();
  CHECK(moved.broker == link("b"));
  CHECK_FALSE(moved.request.repeated);
  sends.succeeded(moved.number, {});
  CHECK(ends.size() == 1);
}

TEST_CASE_FIXTURE(fixture, "send_batcher: after a halt of the client no broker counts as silent") {
  sends.show(view_of({"a", "b"}, {"a", "b"}, 1), now);
  sends.expire(now);
  send(1);
  auto sent = next_batch();
  sends.expire(now += 50ms);
  sends.expire(now += 2s); // its answer may wait to be read
  CHECK(sends.take_batches().empty());
  sends.succeeded(sent.number, {});
  CHECK(ends.size() == 1);
}

TEST_CASE_FIXTURE(fixture,
                  "send_batcher: when a slave becomes the master, it is asked what it has") {
  auto view = view_of({"a"}, {"a"}, 1);
  sends.show(view, now);
  send(1);
  auto first = next_batch();
  view.brokers[{"a"}] = link("the former slave of a");
  sends.show(view, now);
  auto second = next_batch();
  CHECK(second.broker == link("the former slave of a"));
  CHECK(second.request.repeated);
  sends.succeeded(first.number, {}); // of a master that does not lead any more
  CHECK(ends.empty());
  sends.succeeded(second.number, {});
  CHECK(ends.size() == 1);
}

TEST_CASE_FIXTURE(fixture, "O1: however often its link breaks, a broker stores every send once and "
                           "in order") {
  config.batch_bytes_max = 400; // two drafts
  constexpr int count = 200;
  for (unsigned seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    std::mt19937 chance{seed};
    send_batcher any{config, seed};
    std::vector<std::string> stored;
    auto store = [&](const batch& sent) {
      const auto bodies = bodies_of(sent);
      const auto known = std::find(stored.begin(), stored.end(), bodies.front());
      if (sent.request.repeated && known != stored.end())
        CHECK(std::equal(bodies.begin(), bodies.end(), known));
      else
        stored.insert(stored.end(), bodies.begin(), bodies.end());
    };
    std::deque<batch> line;
    auto pump = [&] {
      for (auto& next : any.take_batches())
        line.push_back(std::move(next));
    };
    auto answer = [&] {
      store(line.front());
      any.succeeded(line.front().number, {});
      line.pop_front();
      pump();
    };
    any.show(view_of({"a"}, {"a"}, 1), now);
    for (int i = 0; i < count; ++i) {
      any.accept(one(send_mode::async, std::to_string(i)), now);
      pump();
      if (!line.empty() && chance() % 2 == 0) answer();
      if (chance() % 8 != 0) continue;
      line.resize(chance() % (line.size() + 1)); // as far as it came, unanswered
      for (const auto& last : std::exchange(line, {}))
        store(last);
      any.show(view_of({"a"}, {}, 1), now);
      any.show(view_of({"a"}, {"a"}, 1), now);
      pump();
    }
    while (!line.empty())
      answer();
    CHECK(any.idle());
    REQUIRE(stored.size() == count);
    for (int i = 0; i < count; ++i)
      CHECK(stored[static_cast<std::size_t>(i)] == std::to_string(i));
  }
}

} // namespace send_batcher_doubts_test
