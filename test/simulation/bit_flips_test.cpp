#include <doctest/doctest.h>

#include "actors/broker/metadata_store/checked_files.hpp"
#include "actors/broker/store/recovery/trailing_zeros.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/promotion.hpp"
#include "messages/admin/setting_changes.hpp"
#include "messages/admin/settings.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/operations.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::bit_flips_test {

using namespace std::chrono_literals;

/// A byte of a store. Paths that begin with a colon are metadata files.
struct place {
  std::string path;
  std::size_t at = 0;
};

/// The replicas "1", "2" and "3" with a small store. "2" and "3" get the flipped bits in turn.
struct flipped_replicas : simulation::simulated_cluster {
  static constexpr auto delay = 1h;
  const std::string log_path = "commitlog/" + segment_name(0);

  explicit flipped_replicas(std::int64_t scan_rate = store_config{}.scan_bytes_per_second) {
    add_name_server("names");
    add_controller("controller");
    REQUIRE_FALSE(start("names"));
    REQUIRE_FALSE(start("controller"));
    broker_config config;
    config.store = simulation::small_store();
    config.store.mapped_file_size_commit_log = 1 << 17;
    config.store.max_hash_slot_num = 20;
    config.store.scan_bytes_per_second = scan_rate;
    config.store.message_delay_level = "1h";
    config.broker_name = "a";
    config.broker_role = broker_role_type::sync_master;
    config.min_in_sync_replicas = 2;
    for (config.broker_id = 1; config.broker_id <= 3; ++config.broker_id) {
      add_broker(std::to_string(config.broker_id), config);
      REQUIRE_FALSE(start(std::to_string(config.broker_id)));
      system.advance(5s);
    }
    send("deleted", "gone");
    REQUIRE(ask<topic_deleted>(delete_topic{{"deleted"}}));
    REQUIRE(ask<settings_changed>(change_settings{{"fileReservedTime=500"}}));
    for (const auto* body : {"first", "second", "third"})
      send("orders", body);
    send("later", "level", property::delay, "1");
    send("later", "timer", property::delay_seconds, "3600");
    REQUIRE(ask<offsets_committed>(reset_offsets{{"billing"}, {{{{"orders"}, {0}}, {2}}}}));
    system.advance(1s);
    sent = pulled("orders");
    topic = ask<topic_configs>(get_topic_configs{{"orders"}})->topics.at(0);
    const auto files = disk("1").copy_files();
    const auto used = without_trailing_zeros(files.at(log_path).bytes);
    log.assign(used.begin(), used.end());
  }

  template <class Response, class Request>
  caf::expected<Response> ask(Request request) {
    return system.await<Response>(broker(master), std::move(request), 5s);
  }
  void send(const std::string& to, const std::string& body, std::string_view name = "amount",
            std::string_view value = "100") {
    std::string properties;
    append_property(properties, property::tags, "paid");
    append_property(properties, property::keys, body);
    append_property(properties, name, value);
    byte_block::bytes drafts;
    encode_draft(drafts, {.topic = to, .body = body, .properties = properties});
    send_batch batch;
    batch.topic.value = to;
    batch.drafts = byte_block{std::move(drafts)};
    const auto receipt = ask<send_receipt>(batch);
    REQUIRE(receipt);
    REQUIRE(receipt->status == send_status::send_ok);
  }
  std::string pulled(const std::string& from) {
    pull_messages pull;
    pull.group.value = "audit";
    pull.client.value = "test";
    pull.topic.value = from;
    pull.filter.codes = {java_hash("paid")};
    const auto found = ask<pulled_messages>(pull);
    REQUIRE(found);
    REQUIRE(found->damaged.empty());
    return std::string{found->records.view()};
  }
  bool has_intact_log(const std::string& replica) {
    return (*disk(replica).read_small(log_path))->starts_with(log);
  }
  std::string victim() const { return master == "2" ? "3" : "2"; }

  /// Of a stopped replica. Its files grow, so a place beyond their end wraps around.
  void flip(const std::string& replica, const place& where, int bit) {
    if (where.path.starts_with(':')) {
      auto& text = metadata(replica).files.at(where.path.substr(1));
      auto& byte = text[where.at % text.size()];
      byte = static_cast<char>(byte ^ 1 << bit);
      return;
    }
    // Index files are named after the time.
    const auto files = disk(replica).copy_files();
    const auto file = files.lower_bound(where.path.starts_with("index/") ? "index/" : where.path);
    disk(replica).flip_bit(file->first,
                           static_cast<std::int64_t>(where.at % file->second.bytes.size()), bit);
  }
  void promote(const std::string& replica) {
    const promote_member wanted{{"a"}, std::stoi(replica)};
    for (int tries = 0; !system.await<reign>(controller("controller"), wanted, 10s); ++tries) {
      REQUIRE(tries < 100);
      system.advance(100ms);
    }
    master = replica;
    system.advance(200ms);
  }

  void survives(const place& where, int bit) {
    INFO(where.path, " at ", where.at, ", bit ", bit);
    const auto replica = victim();
    stop(replica);
    flip(replica, where, bit);
    REQUIRE_FALSE(start(replica));
    system.advance(200ms);
    promote(replica);
    REQUIRE(pulled("orders") == sent);
    send("more", "goes on");
    for (const auto* key : {"first", "second", "third"})
      REQUIRE(ask<found_messages>(query_messages{{"orders"}, key})->count == 1);
    REQUIRE(ask<topic_configs>(get_topic_configs{{"orders"}})->topics.at(0) == topic);
    REQUIRE_FALSE(ask<topic_configs>(get_topic_configs{{"deleted"}}));
    REQUIRE(ask<committed_offsets>(fetch_offsets{{"billing"}, {{{"orders"}, {0}}}})
              ->positions.at(0)
              .offset.value
            == 2);
    const auto settings = ask<broker_settings>(get_settings{});
    REQUIRE(std::ranges::count(settings->lines, "store.fileReservedTime=500") == 1);
    for (const auto* one : {"1", "2", "3"})
      REQUIRE(has_intact_log(one));
  }

  void delivers_delayed_messages() {
    REQUIRE(pulled("later").empty());
    for (const auto* one : {"1", "2", "3"})
      move_clock(one, delay);
    system.advance(3s);
    const auto records = pulled("later");
    std::set<std::string_view> bodies;
    for_each_record({reinterpret_cast<const std::uint8_t*>(records.data()), records.size()},
                    [&](const record_view& record) {
                      CHECK(bodies.insert(record.body).second);
                      CHECK(find_property(record.properties, property::keys) == record.body);
                    });
    CHECK(bodies == std::set<std::string_view>{"level", "timer"});
  }

  std::string master = "1";
  std::string log;  ///< as it was before the first flip
  std::string sent; ///< the records of the topic orders
  topic_config topic;
};

/// A new cluster now and then keeps the store small.
void flip_each(const std::vector<place>& places) {
  constexpr std::size_t per_cluster = 60;
  for (std::size_t first = 0; first < places.size(); first += per_cluster) {
    flipped_replicas s;
    for (auto i = first; i < std::min(first + per_cluster, places.size()); ++i)
      s.survives(places[i], static_cast<int>((i + i / 8) % 8));
    s.delivers_delayed_messages();
  }
}

TEST_CASE("D33: a replica with a flipped bit at any byte of its records is a sound master") {
  const flipped_replicas s;
  std::vector<place> places;
  places.reserve(s.log.size());
  for (std::size_t at = 0; at < s.log.size(); ++at)
    places.push_back({s.log_path, at});
  flip_each(places);
}

TEST_CASE("D33: a replica with a flipped bit in any other file is a sound master") {
  constexpr std::size_t samples = 24;
  flipped_replicas s;
  s.stop("2");
  std::map<std::string, std::size_t> sizes;
  for (const auto& [path, content] : s.disk("2").copy_files())
    if (path != s.log_path) sizes[path] = without_trailing_zeros(content.bytes).size();
  for (const auto& [name, text] : s.metadata("2").files)
    sizes[":" + name] = text.size();
  REQUIRE(sizes.size() > 15);
  std::vector<place> places;
  for (const auto& [path, size] : sizes)
    for (std::size_t i = 0; i < std::min(size, samples); ++i)
      places.push_back({path, (size - 1) * (i + 1) / std::min(size, samples)});
  flip_each(places);
}

TEST_CASE("D33: the scan finds, repairs and reports what nobody reads") {
  for (const bool scans : {true, false}) {
    flipped_replicas s{scans ? 100'000 : 0};
    s.disk("3").flip_bit(s.log_path, static_cast<std::int64_t>(s.log.find("amount")), 0);
    s.system.advance(70s);
    CHECK(s.has_intact_log("3") == scans);
    const auto status = s.system.await<broker_status>(s.broker("3"), get_broker_status{}, 1s);
    const auto& integrity = status->store.integrity;
    CHECK(integrity.repaired_ranges == (scans ? 1 : 0));
    CHECK(integrity.notice.empty() != scans);
    CHECK((integrity.scans > 0) == scans);
  }
}

TEST_CASE("bit_flips: the scan keeps to its rate") {
  flipped_replicas s{100};
  const auto scanned = [&] {
    return s.ask<broker_status>(get_broker_status{})->store.integrity.scanned_bytes;
  };
  s.system.advance(60s);
  const auto before = scanned();
  s.system.advance(20s);
  CHECK(scanned() > before);
  CHECK(scanned() - before < 20 * 100 + 5'000); // a step may exceed its budget by one read
}

TEST_CASE("D33: a new replica gets a record intact that is corrupt on the master") {
  flipped_replicas s{0};
  s.stop("3");
  s.wipe("3");
  s.disk("1").flip_bit(s.log_path, static_cast<std::int64_t>(s.log.find("amount")), 0);
  REQUIRE_FALSE(s.start("3"));
  s.system.advance(10s);
  CHECK(s.has_intact_log("1"));
  CHECK(s.has_intact_log("3"));
  const auto status = s.system.await<broker_status>(s.broker("3"), get_broker_status{}, 1s);
  CHECK(status->store.integrity.repaired_ranges == 0);
}

} // namespace cafmq::bit_flips_test
