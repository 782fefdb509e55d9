// Without a network. test/tier uses a real S3 server.

#include <doctest/doctest.h>
#include <filesystem>
#include <future>

#include "runtime/tier/open_tier.hpp"
#include "support/child_process.hpp"

namespace open_tier_test {

using namespace cafmq;

template <class T, class Call>
caf::expected<T> awaited(Call call) {
  const auto outcome = std::make_shared<std::promise<caf::expected<T>>>();
  auto future = outcome->get_future();
  call([outcome](caf::expected<T> value) { outcome->set_value(std::move(value)); });
  return future.get();
}

struct folder_tier {
  folder_tier() {
    config.store.store_path_root_dir = home / "store";
    config.store.tiered_store_file_path = home / "tier";
    open();
    REQUIRE(awaited<void>([&](const auto& done) { tier->prepare(done); }));
  }
  void open() { tier = open_tier(config, tier_use::serve).value(); }
  auto put() const {
    return awaited<void>([&](const auto& done) {
      tier->put("a/b", byte_block{{'x', 'y', 'z'}}, done);
    });
  }
  auto get(std::int64_t at) const {
    return awaited<byte_block>([&](const auto& done) { tier->get("a/b", at, 2, done); });
  }
  auto list(const char* folder = "a") const {
    return awaited<std::vector<object_store::listed_object>>(
      [&](const auto& done) { tier->list(folder, done); });
  }
  auto remove() const {
    return awaited<void>([&](const auto& done) { tier->remove("a/b", done); });
  }

  test::temporary_directory home;
  broker_config config;
  std::shared_ptr<threaded_object_store> tier;
};

TEST_CASE_FIXTURE(folder_tier, "open_tier: a folder stores, lists and removes objects") {
  CHECK(list().value().empty());
  REQUIRE(put());
  CHECK(get(1).value().view() == "yz");
  CHECK(code_of(get(2).error()) == errc::store_corrupt);
  const auto get_nothing = [&](const auto& done) { tier->get("a/b", 0, 0, done); };
  CHECK(code_of(awaited<byte_block>(get_nothing).error()) == errc::store_corrupt);
  CHECK(list().value().at(0).name == "a/b");
  CHECK(list("").value().at(0).name == "a/b");
  CHECK(list().value().at(0).bytes == 3);
  CHECK(remove());
  CHECK(code_of(get(0).error()) == errc::message_not_found);
  CHECK(remove());
}

TEST_CASE_FIXTURE(folder_tier, "open_tier: an unmounted folder fails, also after a restart") {
  REQUIRE(put());
  std::filesystem::rename(home / "tier", home / "away");
  open();
  CHECK(code_of(get(0).error()) == errc::io_error);
  CHECK_FALSE(put());
  CHECK_FALSE(list());
  CHECK_FALSE(remove());
  std::filesystem::rename(home / "away", home / "tier");
  CHECK(get(0).value().view() == "xy");
}

TEST_CASE_FIXTURE(folder_tier,
                  "open_tier: reads do not wait for writes, and a stop drops requests") {
  REQUIRE(put());
  std::promise<void> release;
  const auto released = release.get_future().share();
  for (int i = 0; i < 40; ++i)
    tier->remove("none", [released](const auto&) { released.wait(); });
  CHECK(get(0));
  release.set_value();
  tier->stop();
  const auto held = std::make_shared<int>(0);
  tier->remove("a/b", [held](const auto&) { ++*held; });
  CHECK((held.use_count() == 1 && *held == 0));
}

TEST_CASE("open_tier: the URL of a bucket carries its options") {
  const auto resolve = [](std::string_view url) {
    return resolve_s3_tier(url, "c/a", [](std::string_view name) {
      return name.find("ACCESS_KEY") == name.npos ? "" : "key";
    });
  };
  const auto found = resolve("s3://b/x/?endpoint=http://127.0.0.1:1&region=r").value();
  CHECK(found.address.url() == "http://127.0.0.1:1/b");
  CHECK(found.address.region == "r");
  CHECK(found.prefix == "x/c/a/");
  for (const auto* url : {"s3://", "gs://b", "s3://b?endpoint", "s3://b?secret=1", "s3://b/../x"})
    CHECK_MESSAGE(!resolve(url), url);
}

} // namespace open_tier_test
