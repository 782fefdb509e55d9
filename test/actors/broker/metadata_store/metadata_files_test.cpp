#include <doctest/doctest.h>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "support/memory_files.hpp"

namespace cafmq::metadata_files_test::metadata_files_test {
namespace {

const std::string good = R"({"offsetTable":{"orders@g":{0:17}}})";
const std::string older = R"({"offsetTable":{"orders@g":{0:11}}})";

struct fixture {
  std::shared_ptr<test::memory_files> disk = std::make_shared<test::memory_files>();
  loaded_metadata load() { return *load_metadata(test::memory_files::port(disk)); }
  std::int64_t offset() {
    auto loaded = load();
    auto offsets = loaded.tables.offsets_of({"g"});
    return offsets.empty() ? -1 : offsets.front().offset.value;
  }
};

TEST_CASE_FIXTURE(fixture, "metadata_files: an empty directory is an empty broker") {
  CHECK(load().tables.topics().empty());
  CHECK(load().remarks.empty());
}

TEST_CASE_FIXTURE(fixture, "metadata_files: the file counts, not its .bak") {
  disk->files = {{offsets_file, good}, {"consumerOffset.json.bak", older}};
  CHECK(offset() == 17);
}

TEST_CASE_FIXTURE(fixture, "metadata_files: without the file its .bak counts") {
  disk->files = {{"consumerOffset.json.bak", older}};
  CHECK(offset() == 11);
}

TEST_CASE_FIXTURE(fixture, "M1 metadata_files: for a torn file its .bak counts, and it is kept") {
  for (std::size_t cut = 0; cut < good.size(); ++cut) {
    CAPTURE(cut);
    disk->files = {{offsets_file, good.substr(0, cut)}, {"consumerOffset.json.bak", older}};
    auto loaded = load();
    CHECK(loaded.tables.offsets_of({"g"}).front().offset.value == 11);
    CHECK(loaded.remarks.size() == 1);
    CHECK(disk->files.count("consumerOffset.json.unreadable") == 1);
    CHECK(disk->files.count(offsets_file) == 0);
  }
}

TEST_CASE_FIXTURE(fixture, "metadata_files: with both unreadable it starts empty and keeps both") {
  disk->files = {{topics_file, "x"}, {"topics.json.bak", "y"}};
  auto loaded = load();
  CHECK(loaded.tables.topics().empty());
  CHECK(loaded.remarks.size() == 2);
  CHECK(disk->files.size() == 2);
}

TEST_CASE_FIXTURE(fixture,
                  "metadata_files: a disk that cannot be read is an error, not an empty broker") {
  auto port = test::memory_files::port(disk);
  port.read = [](const std::string&) -> caf::expected<std::optional<std::string>> {
    return make_error(errc::io_error, "no permission");
  };
  CHECK(code_of(load_metadata(port).error()) == errc::io_error);
}

TEST_CASE_FIXTURE(fixture,
                  "metadata_files: a store has another copy id after a power cut, and keeps it") {
  const auto port = test::memory_files::port(disk);
  auto start = [&](const std::string& run, store_past past) {
    auto identity = load().identity;
    if (identity.id.empty()) identity.id = "disk";
    const auto former = identity.lost_ends;
    note_machine_run(port, identity, run, past);
    CHECK(load().identity == identity);
    return identity.lost_ends > former;
  };
  CHECK_FALSE(start("monday", {}));
  CHECK_FALSE(start("monday", {.has_crashed = true})); // the system still had what was written
  CHECK(load().identity.copy_id() == "disk");
  CHECK_FALSE(start("tuesday", {}));
  CHECK_FALSE(start("wednesday", {.has_crashed = true, .syncs_each_message = true}));
  CHECK(load().identity.copy_id() == "disk");
  CHECK(start("thursday", {.has_crashed = true}));
  const auto after = load().identity.copy_id();
  CHECK(after != "disk");
  CHECK(is_same_store(after, "disk"));
  CHECK_FALSE(is_same_store(after, "disk 2"));
  CHECK_FALSE(start("thursday", {.has_crashed = true}));
  CHECK(load().identity.copy_id() == after);
  CHECK(start("thursday", {.has_crashed = true, .has_lost_bytes = true})); // its disk lies
  CHECK(load().identity.copy_id() != after);
}

TEST_CASE_FIXTURE(fixture, "metadata_files: a full disk lets a store start after a power cut") {
  auto port = test::memory_files::port(disk);
  port.replace = [](const std::string&, const std::string&) -> caf::expected<void> {
    return make_error(errc::io_error, "the disk is full");
  };
  store_identity identity{"disk"};
  note_machine_run(port, identity, "monday", {.has_crashed = true});
  CHECK(identity.lacks_messages);
  CHECK(identity.copy_id() != "disk");
}

} // namespace
} // namespace cafmq::metadata_files_test::metadata_files_test
