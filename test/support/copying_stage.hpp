#pragma once

#include <doctest/doctest.h>

#include "actors/broker/replication/copy_plan.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace cafmq::test::copies {

using stage = store_stage<faulty_directory>;

/// A slave's store, which takes what another store has.
struct copying_stage : stage {
  copying_stage() { open_copy(); }

  /// As the start of a broker that may become a slave: no epoch begins.
  void open_copy() {
    store.reset();
    auto opened =
      message_store::open(directory, config, {0x7F000001, 10912}, "1", now, store_writer::open);
    REQUIRE(opened);
    store = std::move(*opened);
  }
  copy_plan::how begin(const stage& master) {
    const auto own = store->extent();
    const auto other = master.store->view()->compare(own);
    const auto plan = plan_copy(own, other, follow_mode::follow, true);
    if (plan.next == copy_plan::how::refuse) return plan.next;
    begin_copy how;
    how.keep_until = std::min(other.common_end, own.end);
    how.common_bytes = other.common_bytes;
    how.common_crc = other.common_crc;
    how.epochs = other.log.epochs;
    how.deletions = other.deletions;
    how.is_anew = plan.next == copy_plan::how::begin_anew;
    how.begin = other.log.begin;
    how.queue_starts = other.queue_starts;
    const auto begun = store->begin_copy(how);
    if (!begun) FAIL(sentence(begun.error()));
    return plan.next;
  }
  /// One piece; false: there was nothing more.
  bool take(const stage& master, std::int32_t bytes_max) {
    const auto next = master.store->view()->read_log(store->end(), bytes_max);
    REQUIRE(next);
    if (next->bytes.empty()) return false;
    const auto taken = store->append_copy(*next, now);
    if (!taken) FAIL(sentence(taken.error()));
    REQUIRE(store->commit());
    store->publish(now);
    return true;
  }
  void follow(const stage& master, std::int32_t bytes_max = 1000) {
    begin(master);
    while (take(master, bytes_max)) {
    }
  }
};

/// Every byte from the later beginning on; blanks have an end that nobody reads.
inline void check_same(const stage& one, const stage& other) {
  REQUIRE(one.store->end() == other.store->end());
  auto at = std::max(one.store->begin(), other.store->begin());
  while (at < one.store->end()) {
    const auto here = one.store->view()->read_log(at, INT32_MAX);
    const auto there = other.store->view()->read_log(at, INT32_MAX);
    REQUIRE(here);
    REQUIRE(there);
    REQUIRE(std::ranges::equal(here->bytes.span(), there->bytes.span()));
    at = at + std::ssize(here->bytes.span());
    if (std::ssize(here->bytes.span()) == 8)
      at = {(at.value / one.config.mapped_file_size_commit_log + 1)
            * one.config.mapped_file_size_commit_log};
  }
  CHECK(one.store->extent().epochs == other.store->extent().epochs);
  for (const auto& queue : one.store->view()->queues()) {
    CHECK(one.store->view()->bounds(queue).max == other.store->view()->bounds(queue).max);
    CHECK(test::bodies_in(*one.store->view(), queue.topic.value, queue.id.value)
          == test::bodies_in(*other.store->view(), queue.topic.value, queue.id.value));
  }
}

} // namespace cafmq::test::copies
