#include <doctest/doctest.h>
#include <map>

#include "actors/broker/store/recovery/store_inventory.hpp"
#include "actors/broker/store/recovery/store_manifest.hpp"
#include "messages/admin/message_queries.hpp"
#include "support/retention_stage.hpp"

namespace message_store_manifest_test {

using namespace cafmq;
using namespace cafmq::test;

namespace {

using file_copies = std::map<std::string, std::string>;

void copy_files(const store_directory& from, const std::string& folder, file_copies& to) {
  const auto files = from.files(folder);
  for (const auto& file : *files)
    to[folder + "/" + file.name] = **from.read_small(folder + "/" + file.name);
  const auto folders = from.folders(folder);
  for (const auto& name : *folders)
    copy_files(from, std::string{folder}.append("/").append(name), to);
}

/// A store with every kind of file, each in an older and a present version.
struct aged_store : retention_stage {
  file_copies old;

  file_copies files() const {
    file_copies result;
    for (const auto* folder : {"commitlog", "consumequeue", "index", "retained", "config"})
      copy_files(directory, folder, result);
    for (const auto* name : {"checkpoint", "epochFileCheckpoint", manifest_path})
      if (const auto text = *directory.read_small(name)) result[name] = *text;
    return result;
  }

  aged_store() {
    put("expired", "gone");
    put_timer("late", now + 300 * day_ms);
    expire();
    put("first deleted", "gone");
    REQUIRE(store->remove_topic({"first deleted"}));
    for (const auto& body : numbered(0, 45))
      put("orders", body);
    REQUIRE(store->close());
    old = files();
    open();
    REQUIRE(store->lead(0));
    put("deleted", "gone");
    REQUIRE(store->remove_topic({"deleted"}));
    for (const auto& body : numbered(45, 90))
      put("orders", body);
    put("last", "one");
    REQUIRE(store->close());
  }

  void check_whole() {
    CHECK(all("orders") == numbered(0, 90));
    CHECK(all("last").size() == 1);
    CHECK(all(timer_topic).size() == 1);
    CHECK(all("deleted").empty());
    CHECK(put("expired", "next").first_offset.value == 1);
    for (const auto& body : numbered(0, 90))
      if (store->view()->query({{"orders"}, "id-" + body})->count != 1)
        FAIL(body, " is not indexed");
  }
};

} // namespace

TEST_CASE("D25: a missing, empty, short or old file is rebuilt, or the start is refused by name") {
  int rebuilt = 0, refused = 0;
  for (const auto& file : aged_store{}.files())
    for (const std::string harm : {"missing", "empty", "short", "old"}) {
      const auto& path = file.first;
      CAPTURE(path);
      CAPTURE(harm);
      aged_store stage;
      if (harm == "old" && (!stage.old.contains(path) || stage.old[path] == file.second)) continue;
      REQUIRE(stage.directory.remove(path));
      const auto text = harm == "old"
                          ? stage.old[path]
                          : file.second.substr(0, harm == "short" ? file.second.size() / 2 : 0);
      if (harm != "missing") REQUIRE(stage.directory.write_small(path, text));
      const auto refusal = stage.refusal();
      ++(refusal.empty() ? rebuilt : refused);
      if (refusal.empty())
        stage.check_whole();
      else
        CHECK_MESSAGE(refusal.find(path.substr(path.rfind('/') + 1)) != std::string::npos, refusal);
    }
  CHECK(rebuilt > 30);
  CHECK(refused > 30);
}

TEST_CASE("D25: a missing folder of derived files is rebuilt") {
  for (const std::string folder : {"consumequeue", "consumequeue/orders", "index"})
    for (const bool crashes : {false, true}) {
      CAPTURE(folder);
      aged_store stage;
      if (crashes) stage.open();
      REQUIRE(stage.directory.remove(folder));
      stage.open();
      stage.check_whole();
    }
}

TEST_CASE("D25: old consume queues that end before the log begins hide no message") {
  for (const bool crashes : {false, true}) {
    CAPTURE(crashes);
    retention_stage stage;
    stage.put("orders", "in the old queue");
    REQUIRE(stage.store->close());
    file_copies old;
    copy_files(stage.directory, "consumequeue", old);
    stage.open();
    stage.put("orders", "expired");
    stage.expire();
    for (const auto& body : numbered(0, 3))
      stage.put("orders", body);
    if (!crashes) REQUIRE(stage.store->close());
    stage.store.reset();
    REQUIRE(stage.directory.remove("consumequeue"));
    for (const auto& [path, text] : old)
      REQUIRE(stage.directory.write_small(path, text));
    stage.open();
    CHECK(stage.store->view()->damage().empty());
    CHECK(stage.all("orders") == numbered(0, 3));
    CHECK(stage.put("orders", "next").first_offset.value == 5);
  }
}

TEST_CASE_FIXTURE(aged_store, "D25: the operator accepts a loss by deleting the manifest") {
  REQUIRE(directory.remove("commitlog/" + segment_name(store->begin().value)));
  CHECK(refusal().find("delete a faulty disk/manifest") != std::string::npos);
  REQUIRE(directory.remove(manifest_path));
  CHECK(refusal().empty());
  CHECK(all("last").size() == 1);
}

TEST_CASE_FIXTURE(aged_store,
                  "manifest: an expired segment that another release deleted is reported") {
  const auto before_that_release = files().at(manifest_path);
  open();
  put("orders", "stored by that release");
  REQUIRE(store->close());
  REQUIRE(directory.write_small(manifest_path, before_that_release));
  REQUIRE(directory.remove("commitlog/" + segment_name(store->begin().value)));
  now += 4 * day_ms;
  REQUIRE(refusal().empty());
  CHECK(store->remarks().size() == 1);
}

TEST_CASE_FIXTURE(aged_store, "D25: an expired segment that was deleted by hand stops the start") {
  const auto path = "commitlog/" + segment_name(store->begin().value);
  REQUIRE(directory.remove(path));
  now += 4 * day_ms;
  CHECK(refusal().find(path + " is missing") != std::string::npos);
}

TEST_CASE_FIXTURE(retention_stage, "manifest: an idle store does not write it again") {
  put("orders", "one");
  flush(true);
  CHECK_FALSE(store->start_flush(true).manifest);
  put("orders", "two");
  CHECK(store->start_flush(true).manifest);
}

TEST_CASE("manifest: the text keeps every field, and a changed byte is noticed") {
  store_manifest manifest{
    {4096},          5,        {7},        "1.2",          {{8}, {9}, {}, {{8}}}, {{0}, {100}},
    {"topics.json"}, {{1, 2}}, {{3, {0}}}, {{{"t"}, {6}}}, {{{0}, {4}}}};
  const local_queue queue{{"a b"}, {3}};
  manifest.synced.queues.set(queue, {queue, {1}, {-1}, {4}, {9}});
  const auto text = write_manifest(manifest);
  CHECK(read_manifest(text) == manifest);
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto changed = text;
    changed[at] ^= 1;
    CHECK_FALSE(read_manifest(changed));
    CHECK_FALSE(read_manifest(text.substr(0, at)));
  }
}

TEST_CASE_FIXTURE(retention_stage,
                  "manifest: a checkpoint lists the changed queues, and saves all") {
  store_checkpoint_contents last;
  const auto listed_by_writer = [&] {
    const auto job = store->start_flush(true);
    REQUIRE(sync(job));
    store->finish_flush(job, {});
    const auto saved = read_manifest(directory.read_small(manifest_path)->value_or(""));
    CHECK((saved.value_or(store_manifest{}).synced == list_contents(*store->contents())));
    const auto former = last; // unchanged entries are shared with it
    if (job.manifest) last = job.manifest->contents.synced;
    return std::ranges::count_if(
      last.queues, [&](const auto& one) { return former.queues.find(one.first) != &one.second; });
  };
  for (const auto* topic : {"a", "c", "e"})
    put(topic, "x");
  CHECK(listed_by_writer() == 3);
  CHECK(listed_by_writer() == 0);
  for (const auto* topic : {"c", "b", "c", "b"}) {
    put(topic, "x");
    CHECK(listed_by_writer() == 1);
  }
  REQUIRE(store->remove_topic({"c"}));
  CHECK(listed_by_writer() == 0);
  put("a", "x");
  static_cast<void>(store->start_flush(true)); // it never runs
  put("e", "x");
  CHECK(listed_by_writer() == 2);
}

} // namespace message_store_manifest_test
