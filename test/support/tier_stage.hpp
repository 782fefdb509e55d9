#pragma once

#include <deque>
#include <functional>
#include <map>

#include "actors/broker/store/tier/tier_uploader.hpp"
#include "support/retention_stage.hpp"

namespace cafmq::test {

/// Responds at once.
struct memory_objects : object_store {
  std::map<std::string, byte_block> objects;
  /// Asked before and after each request takes effect.
  std::function<bool()> fails = [] { return false; };
  std::function<byte_block(byte_block)> on_write = [](byte_block same) { return same; };
  bool hangs = false; ///< writes and reads get no response

  static caf::error outage() { return make_error(errc::io_error, "the bucket is down"); }

  void put(std::string name, byte_block contents, callback<void> done) override {
    if (hangs) return;
    if (fails()) return done(outage());
    objects[name] = on_write(contents);
    fails() ? done(outage()) : done(caf::unit);
  }
  void get(std::string name, std::int64_t at, std::int64_t bytes,
           callback<byte_block> done) override {
    if (hangs) return;
    if (fails()) return done(outage());
    const auto found = objects.find(name);
    if (found == objects.end()) return done(make_error(errc::message_not_found, name));
    if (at + bytes > std::ssize(found->second)) return done(make_error(errc::store_corrupt, name));
    done(byte_block{{found->second.data() + at, found->second.data() + at + bytes}});
  }
  void list(std::string folder, callback<std::vector<listed_object>> done) override {
    if (fails()) return done(outage());
    std::vector<listed_object> all;
    for (const auto& [name, contents] : objects)
      if (folder.empty() || name.starts_with(folder + "/"))
        all.push_back({name, std::ssize(contents)});
    done(all);
  }
  void remove(std::string name, callback<void> done) override {
    if (fails()) return done(outage());
    objects.erase(name);
    fails() ? done(outage()) : done(caf::unit);
  }

  void corrupt(const std::string& name, std::size_t at = 10) {
    byte_block::bytes bytes{objects.at(name).span().begin(), objects.at(name).span().end()};
    bytes.at(at) ^= 1U;
    objects[name] = byte_block{std::move(bytes)};
  }
  std::set<std::string> names() const {
    std::set<std::string> all;
    for (const auto& [name, contents] : objects)
      all.insert(name);
    return all;
  }
};

/// A master with a tier, driven as the commit log and the cold reader drive it.
struct tier_stage : retention_stage {
  std::shared_ptr<memory_objects> bucket = std::make_shared<memory_objects>();
  topic_retentions retentions{{{"orders"}, std::chrono::days{365}}};
  std::set<topic_name> compacted;
  metadata_change metadata;
  bool has_lease = true;
  std::string log_id = "log";
  std::deque<std::function<void()>> tasks;
  std::unique_ptr<tier_uploader> uploader;
  std::unique_ptr<tier_cache> cache;

  tier_stage() {
    config.tiered_store_file_path = "bucket";
    restart();
  }

  consumer_positions positions() const {
    return consumer_positions{groups, retentions, {}, compacted};
  }
  std::chrono::steady_clock::time_point steady() const {
    return std::chrono::steady_clock::time_point{std::chrono::milliseconds{now}};
  }
  tier_catalog catalog() const { return *store->view()->tier().catalog(); }

  void restart() {
    tasks.clear();
    open();
    REQUIRE(store->set_acknowledges_all(true));
    REQUIRE(store->lead(0));
    store->find_starts(positions(), now);
    connect();
  }
  void connect() {
    const auto post = [this](std::function<void()> task) { tasks.push_back(std::move(task)); };
    const auto append = [this](const catalog_change& change, const auto& done) {
      REQUIRE(change.former_sequence == catalog().sequence);
      REQUIRE(store->append_catalog(change.encoded.view(), now));
      REQUIRE(store->commit());
      store->publish(now);
      done(caf::unit);
    };
    uploader = std::make_unique<tier_uploader>(
      tier_uploader_parts{store->contents(),
                          bucket,
                          directory.serial_number,
                          post,
                          append,
                          [this] { return has_lease; },
                          [this] { return encode_metadata_change(metadata); },
                          {700, 1'000, 8'192}});
    cache = std::make_unique<tier_cache>(bucket, store->view()->tier(),
                                         config.tiered_store_cache_bytes, post);
  }

  /// Returns how many more it may run.
  int run_tasks(int count_max = INT32_MAX) {
    for (; !tasks.empty() && count_max > 0; --count_max) {
      const auto task = std::move(tasks.front());
      tasks.pop_front();
      task();
    }
    return count_max;
  }

  /// All that the uploader does with one policy, or its first steps.
  void upload(int steps = INT32_MAX) {
    const auto policy = std::make_shared<tier_policy>(
      tier_policy{positions(), config, store->jumps(), ++now, store->end(), log_id});
    while (steps > 0) {
      flush(false);
      store->refresh_catalog();
      if (!store->is_catalog_settled()) return;
      uploader->advance({policy, store->view()->tier().catalog(), store->extent().epochs.back(),
                         store->stable_end(), store->is_catalog_restored(), steady()});
      if (tasks.empty()) return;
      steps = run_tasks(steps);
    }
  }

  /// A retention check of a replica that is not the master.
  void watch() {
    uploader->watch({log_id, give_up_in(config), config.clean_resource_interval, false, steady()});
    run_tasks();
  }
  bool reports(std::string_view words) const {
    return store->tier().problem.find(words) != std::string::npos;
  }
  void grant_predecessors() {
    config.tiered_store_delete_grant = delete_grant_text(catalog().lineages);
  }
  /// Takes over the disk of another store, as a restored backup does.
  void become_copy_of(const tier_stage& original, const std::string& name) {
    for (const auto& [path, file] : directory.copy_files())
      directory.erase(path);
    for (const auto& [path, file] : original.directory.copy_files())
      directory.put(path, file);
    directory.serial_number = name;
    config = original.config;
    now = original.now;
    bucket = original.bucket;
    restart();
  }

  void delete_segments() {
    flush(true);
    store->observe_clock(now, steady());
    do {
      REQUIRE(store->clean(now, 4, positions()));
      for (const auto& one : store->cleaned().dropped)
        dropped.push_back(one);
    } while (store->cleaned().has_more || store->cleaned().segments > 0);
  }

  /// All that was stored so far leaves the log.
  void age_out(wall_time_ms after = 4 * day_ms) {
    const auto end = store->end();
    fill();
    if (!config.tiered_store_file_path.empty()) upload();
    now += after;
    delete_segments();
    REQUIRE(store->begin() >= end);
  }

  /// Long enough for expiry and two sweeps.
  void settle() {
    for (int round = 0; round < 6; ++round) {
      now += 7 * hour_ms;
      upload();
    }
    delete_segments();
  }

  template <class T, class Attempt>
  caf::expected<T> across_tier(Attempt attempt) {
    caf::expected<T> result = make_error(errc::request_timeout);
    cache->run<T>(attempt, [&](caf::expected<T> found) { result = std::move(found); });
    run_tasks();
    return result;
  }
  caf::expected<pulled_messages> pull(const std::string& topic, std::int64_t from, int queue = 0,
                                      const message_filter& filter = {}) {
    const local_pull request{{{}, {}, {topic}, {queue}, {from}, 3, 100'000, {}, filter}};
    return across_tier<pulled_messages>(
      [&](tier_access& tier) { return store->view()->read(request, nullptr, &tier); });
  }
  void replay(const std::string& topic, int queue,
              const std::function<void(const record_view&)>& visit) {
    const auto bounds = store->view()->offsets({{topic}, {queue}});
    for (auto from = bounds.min; from < bounds.max;) {
      const auto found = pull(topic, from.value, queue);
      if (!found) FAIL(sentence(found.error()));
      REQUIRE(found->next > from);
      for_each_record(found->records.span(), visit);
      from = found->next;
    }
  }
  std::vector<std::string> replay(const std::string& topic = "orders", int queue = 0) {
    std::vector<std::string> result;
    replay(topic, queue, [&](const record_view& one) { result.emplace_back(one.body); });
    return result;
  }
  std::vector<send_receipt> put_numbered(int from, int to, const std::string& topic = "orders") {
    std::vector<send_receipt> receipts;
    for (const auto& body : numbered(from, to))
      receipts.push_back(send(batch_of(topic, 0, {body})));
    return receipts;
  }

  /// As a new replica does before it copies the log.
  void copy_retained_from(message_store& master) {
    const auto other = master.view()->compare({});
    store->observe_clock(now, steady());
    REQUIRE(store->begin_copy(
      {{}, 0, 0, other.log.epochs, true, other.log.begin, other.queue_starts, other.deletions}));
    for (auto from = *store->append_retained({});
         const auto more = master.view()->read_retained(from, master.begin());)
      from = *store->append_retained(more->bytes.span());
  }
  void copy_records_from(message_store& master) {
    while (store->end() < master.end()) {
      REQUIRE(store->append_copy(*master.view()->read_log(store->end(), 4'096), now));
      REQUIRE(store->commit());
      store->publish(now);
    }
  }
  void copy_log_from(message_store& master) {
    copy_records_from(master);
    store->refresh_catalog();
  }
};

} // namespace cafmq::test
