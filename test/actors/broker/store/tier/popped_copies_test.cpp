#include <doctest/doctest.h>

#include "actors/broker/store/tier/popped_copies.hpp"
#include "support/tier_stage.hpp"

namespace popped_copies_test {

using namespace cafmq;

struct popped_stage : test::tier_stage {
  bool is_down = false;

  popped_stage() {
    config.tiered_store_cache_bytes = 0;
    restart();
    bucket->fails = [this] { return is_down; };
    put_numbered(0, 50);
    age_out();
    commit("billing", "orders", 0);
  }

  /// One round of the sealer. Returns how many copies were missing.
  std::size_t copy_open(const std::vector<std::int64_t>& offsets) {
    groups.back().popped = {{{{"orders"}, {0}}, 1, 1, {50}}};
    for (const auto offset : offsets)
      groups.back().popped[0].open.push_back({{offset}, 1});
    const auto contents = store->contents();
    const auto pops = positions().popped_from_tier(*contents);
    const auto missing = contents->sealed.popped.review(pops);
    std::vector<byte_block> records;
    for (const auto& entry : missing)
      if (const auto found = pull("orders", entry.second.value)) records.push_back(found->records);
    REQUIRE(contents->sealed.popped.add(*pops.catalog, contents->delays, records));
    return missing.size();
  }
  std::string body_at(std::int64_t offset) {
    const auto found = pull("orders", offset);
    return std::string{found ? check_record(found->records.span()).record.body : "unavailable"};
  }
  std::size_t file_count() const { return directory.files(popped_folder)->size(); }
};

TEST_CASE_FIXTURE(popped_stage, "popped copies: they serve an outage, and go when acknowledged") {
  CHECK(copy_open({1}) == 1);
  CHECK(copy_open({1, 2, 4}) == 2);
  CHECK(file_count() == 1);
  CHECK(replay() == test::numbered(0, 50));
  is_down = true;
  restart();
  CHECK(copy_open({1, 2, 4}) == 0);
  CHECK(pull("orders", 1)->next == queue_offset{3});
  CHECK(body_at(3) == "unavailable");
  CHECK(body_at(4) == test::numbered(4, 5)[0]);
  copy_open({});
  CHECK(file_count() == 0);
}

TEST_CASE_FIXTURE(popped_stage, "popped copies: a corrupt one is fetched again") {
  copy_open({4});
  const auto body = body_at(4);
  const auto path = std::string{popped_folder} + "/" + directory.files(popped_folder)->at(0).name;
  auto text = **directory.read_small(path);
  SUBCASE("its index") { text[10] ^= 1; }
  SUBCASE("its body") { text[text.rfind(body + "\6orders")] ^= 1; }
  REQUIRE(directory.write_small(path, text));
  restart();
  const auto missing = copy_open({4});
  CHECK(body_at(4) == body);
  CHECK(missing + copy_open({4}) == 1);
  is_down = true;
  CHECK(body_at(4) == body);
  CHECK(file_count() == 1);
}

TEST_CASE_FIXTURE(popped_stage, "popped copies: a topic that is created again does not get them") {
  copy_open({4});
  groups.clear();
  REQUIRE(store->remove_topic({"orders"}));
  put_numbered(100, 150);
  age_out();
  CHECK(replay() == test::numbered(100, 150));
}

} // namespace popped_copies_test
