#include <doctest/doctest.h>

#include "actors/broker/store/latest_values.hpp"
#include "messages/codec/key_copies.hpp"
#include "support/retention_stage.hpp"

namespace latest_values_test {

using namespace cafmq;
using namespace cafmq::test;
using texts = std::vector<std::string>;

struct keyed_stage : retention_stage {
  void set(const std::string& key, const std::string& value) {
    std::string properties;
    append_property(properties, "KEYS", key);
    put("prices", value, properties);
  }
  template <class Visit>
  void each(Visit visit) {
    const local_pull request{{{}, {}, {"prices"}, {0}, {0}, 32, 100'000, {}, {}}};
    for_each_record(store->view()->read(request).value().records.span(), visit);
  }
  /// Returns how many it has stored.
  std::size_t copy_from(keyed_stage& source) {
    byte_block::bytes drafts;
    source.each(
      [&](const record_view& one) { REQUIRE(append_key_copy(drafts, one, origin_of(one))); });
    local_send copies{key_copies_for({{"prices"}, {0}})};
    copies.drafts = byte_block{std::move(drafts)};
    const auto before = all("prices").size();
    const auto fresh = without_outdated_copies(*store->contents(), copies).value().batch;
    if (!fresh.drafts.empty()) send(fresh);
    return all("prices").size() - before;
  }
};

TEST_CASE("key_copies: a copy never replaces a newer value, however often it is sent") {
  keyed_stage source, target;
  source.set("chair", "old chair");
  source.set("table", "table 1");
  target.now = source.now + 1'000;
  target.set("chair", "new chair");
  CHECK(target.copy_from(source) == 1);
  CHECK(target.copy_from(source) == 0);
  source.set("table", "table 2"); // in the same millisecond, and before the first copy
  CHECK(target.copy_from(source) == 1);
  CHECK(target.all("prices") == texts{"new chair", "table 1", "table 2"});
}

TEST_CASE("key_copies: only the newest message of a key is wanted, while the memory lasts") {
  keyed_stage source;
  for (const auto* value : {"1", "2"})
    for (const std::string key : {"a", "b"})
      source.set(key, key + value);
  const auto wanted = [&](std::size_t keys_max) {
    newest_of_keys newest{keys_max};
    source.each([&](const record_view& one) { newest.note(one); });
    texts found;
    source.each([&](const record_view& one) {
      if (newest.is_wanted(one)) found.emplace_back(one.body);
    });
    return found;
  };
  CHECK(wanted(2) == texts{"a2", "b2"});
  CHECK(wanted(1) == texts{"b1", "a2", "b2"});
}

} // namespace latest_values_test
