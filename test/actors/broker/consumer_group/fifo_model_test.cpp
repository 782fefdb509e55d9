// Compares popped_queue with a model that knows only the rule for FIFO.
#include <doctest/doctest.h>
#include <random>

#include "actors/broker/consumer_group/pop_stage.hpp"

namespace cafmq::test::pops::fifo_model_test {

using namespace std::chrono_literals;

/// The unfinished messages of each message group, and until when a consumer has them.
struct fifo_model {
  struct message {
    popped_queue::time_point visible_at{};
    std::int32_t deliveries = 0;
  };
  std::map<std::string, std::map<std::int64_t, message>> groups;

  /// The first message of each group, unless a consumer has it.
  std::set<std::int64_t> deliverable(popped_queue::time_point now) const {
    std::set<std::int64_t> result;
    for (const auto& [name, messages] : groups)
      if (!messages.empty() && messages.begin()->second.visible_at <= now)
        result.insert(messages.begin()->first);
    return result;
  }

  std::int64_t first_unfinished(std::int64_t end) const {
    for (const auto& [name, messages] : groups)
      if (!messages.empty()) end = std::min(end, messages.begin()->first);
    return end;
  }
};

class comparison {
public:
  comparison(std::uint64_t seed, int burst_max) : random_(seed), burst_max_(burst_max) {}

  void step() {
    switch (below(16)) {
      case 0: send(); break;
      case 1: now_ += std::chrono::seconds{below(70)}; break;
      case 2: below(2) == 0 ? fail_over() : stage_.queue.drop_unused(); break;
      case 3: lose_response(); break;
      case 4:
      case 5:
      case 6: receive(terms()); break;
      default: settle_one();
    }
    REQUIRE(stage_.queue.committed().value <= model_.first_unfinished(std::ssize(stage_.groups)));
  }

  void consume_all() {
    now_ += 1h;
    const auto end = std::ssize(stage_.groups);
    while (model_.first_unfinished(end) < end) {
      receipts_.clear();
      REQUIRE_FALSE(receive({1'024, 1 << 20, 60s, pop_order::in_runs}).empty());
      for (const auto& one : receipts_)
        settle(one, pop_outcome::done, 0s);
    }
    CHECK(receive(terms()).empty());
    CHECK(stage_.queue.committed().value == end);
  }

  bool has_saved_backlogs = false;

private:
  int below(std::int64_t bound) {
    return static_cast<int>(random_() % static_cast<std::uint64_t>(bound));
  }
  auto& group_of(std::int64_t offset) {
    return model_.groups.at(stage_.groups.at(static_cast<std::size_t>(offset)));
  }
  popped_queue::terms terms() {
    return {1 + below(8), 1 << 20, 60s, below(2) == 0 ? pop_order::in_runs : pop_order::one_by_one,
            ++attempts_};
  }

  void send() {
    const auto first = below(6), width = 1 + below(3);
    for (auto count = 1 + below(burst_max_); count > 0; --count) {
      const auto group = std::to_string(first + below(width));
      model_.groups[group].try_emplace(std::ssize(stage_.groups));
      stage_.groups.push_back(group);
    }
  }

  void fail_over() {
    const auto saved = stage_.queue.progress({}, now_, wall);
    has_saved_backlogs |= !saved.ahead.backlogs.empty();
    stage_.queue = {saved, now_, wall};
  }

  /// Reads as the group's actor does, until there is something to deliver or nothing to read.
  popped_messages pop(const popped_queue::terms& wanted) {
    auto& queue = stage_.queue;
    queue.expire(now_);
    for (int reads = 0; reads < 1'000; ++reads) {
      if (auto given = queue.give(wanted, now_); given.count > 0) return given;
      queue.make_room();
      const auto more = queue.next_new();
      if (!queue.next_again() && (!more || more->from.value == std::ssize(stage_.groups)))
        return {};
      stage_.refill();
    }
    FAIL("it reads for ever");
    return {};
  }

  offsets receive(const popped_queue::terms& wanted) {
    const auto given = pop(wanted);
    REQUIRE((given.count == 0) == model_.deliverable(now_).empty());
    offsets all;
    for_each_record(given.records.span(), [&](const record_view& record) {
      auto& group = group_of(record.offset.value);
      const auto found = group.find(record.offset.value);
      REQUIRE_MESSAGE(found != group.end(), "an acknowledged message has come again");
      REQUIRE(found->second.visible_at <= now_);
      if (found != group.begin()) {
        REQUIRE(wanted.order == pop_order::in_runs);
        REQUIRE(std::find(all.rbegin(), all.rend(), std::prev(found)->first) != all.rend());
      }
      found->second.visible_at = now_ + wanted.invisible;
      REQUIRE(given.deliveries.at(all.size()) == ++found->second.deliveries);
      receipts_.push_back({{}, {}, 0, record.offset, found->second.deliveries});
      all.push_back(found->first);
    });
    return all;
  }

  /// The consumer repeats its attempt until it has all of the lost response.
  void lose_response() {
    const auto wanted = terms();
    const auto lost = receive(wanted);
    receipts_.resize(receipts_.size() - lost.size());
    stage_.queue.repeat(wanted.attempt);
    for (const auto offset : lost) {
      auto& one = group_of(offset).at(offset);
      one = {now_, one.deliveries - 1};
    }
    while (stage_.queue.next_again())
      stage_.refill();
    const auto is_missing = [&](auto offset) {
      return group_of(offset).at(offset).visible_at <= now_;
    };
    receive({1'024, wanted.bytes_max, wanted.invisible, wanted.order, wanted.attempt});
    REQUIRE(std::ranges::none_of(lost, is_missing));
  }

  /// In any order, and also with receipts that have expired.
  void settle_one() {
    if (receipts_.empty()) return;
    const auto chosen = receipts_.begin() + below(std::ssize(receipts_));
    const auto kind = below(8);
    if (kind == 0) return settle(*chosen, pop_outcome::again, 60s); // a renewal
    settle(*chosen, kind == 1 ? pop_outcome::again : pop_outcome::done,
           std::chrono::seconds{below(3)});
    receipts_.erase(chosen);
  }

  void settle(const pop_receipt& receipt, pop_outcome outcome, std::chrono::seconds after) {
    auto& group = group_of(receipt.offset.value);
    const auto found = group.find(receipt.offset.value);
    const bool is_valid = found != group.end() && found->second.deliveries == receipt.delivery;
    REQUIRE(stage_.queue.settle(receipt, outcome, after, now_) == is_valid);
    if (!is_valid) return;
    found->second.visible_at = now_ + after;
    if (outcome == pop_outcome::done) group.erase(found);
  }

  std::mt19937_64 random_;
  int burst_max_;
  queue_stage stage_{std::vector<std::string>{}};
  fifo_model model_;
  popped_queue::time_point now_ = start;
  std::vector<pop_receipt> receipts_;
  std::uint32_t attempts_ = 0;
};

TEST_CASE("M13: FIFO pops agree with the model, with short and long backlogs") {
  int with_backlogs = 0;
  for (std::uint64_t seed = 1; seed <= 110; ++seed) {
    CAPTURE(seed);
    comparison both{seed, seed <= 100 ? 10 : 1'000};
    for (int steps = 0; steps < 250; ++steps)
      both.step();
    both.consume_all();
    with_backlogs += both.has_saved_backlogs ? 1 : 0;
  }
  CHECK(with_backlogs >= 5);
}

} // namespace cafmq::test::pops::fifo_model_test
