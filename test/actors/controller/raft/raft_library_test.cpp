#include <doctest/doctest.h>

#include "actors/controller/raft/raft_library.hpp"

namespace raft_library_test {

using namespace cafmq;

namespace {

const std::vector<raft_record> records{{3, raft_record::kind::command, "one"},
                                       {4, raft_record::kind::barrier, ""},
                                       {4, raft_record::kind::command, std::string(1'000, 'x')}};

/// As the library does with what it was given.
void free_contents(raft_message& message) {
  if (message.type == RAFT_IO_APPEND_ENTRIES && message.append_entries.n_entries > 0) {
    raft_free(message.append_entries.entries[0].batch);
    raft_free(message.append_entries.entries);
  } else if (message.type == RAFT_IO_INSTALL_SNAPSHOT) {
    raft_free(message.install_snapshot.data.base);
    raft_configuration_close(&message.install_snapshot.conf);
  }
}

} // namespace

TEST_CASE(
  "raft_library: every letter becomes a message of the library, and the same letter again") {
  for (const raft_letter& letter : std::vector<raft_letter>{
         vote_request{7, 2, 40, 6, true, false}, vote_answer{7, true, 0}, vote_answer{7, true, 1},
         vote_answer{7, true, 2}, append_request{7, 40, 6, 39, records},
         append_request{7, 40, 6, 39, {}}, append_answer{7, 41, 12},
         install_request{7, {40, 6, 3, 1, "a table"}}, candidacy_request{7, 40, 6}}) {
    auto message = message_of(letter);
    CHECK(letter_of(message) == letter);
    free_contents(message);
  }
  CHECK_FALSE(letter_of(message_of(roll_call{1}))); // the library does not know it
}

TEST_CASE("raft_library: a barrier carries zeros, not the library's uninitialized memory") {
  std::string heap = "password";
  const raft_entry barrier{4, RAFT_BARRIER, {heap.data(), heap.size()}, nullptr};
  CHECK(records_of(&barrier, 1).front().content == std::string(8, '\0'));
}

TEST_CASE("raft_library: contents lie in one block, each aligned, and none means no array") {
  auto* const entries = entries_of(records);
  for (std::size_t i = 0; i < records.size(); ++i) {
    CHECK(entries[i].batch == entries[0].batch);
    CHECK(reinterpret_cast<std::uintptr_t>(entries[i].buf.base) % 8 == 0);
  }
  CHECK(records_of(entries, records.size()) == records);
  raft_free(entries[0].batch);
  raft_free(entries);
  CHECK(entries_of({}) == nullptr);
}

TEST_CASE("raft_library: an image comes back as it went, and all logs begin with the same record") {
  const raft_image image{40, 6, 3, 1, "a table"};
  auto* const snapshot = snapshot_of(image);
  CHECK(image_of(*snapshot) == image);
  raft_configuration_close(&snapshot->configuration);
  raft_free(snapshot->bufs[0].base);
  raft_free(snapshot->bufs);
  raft_free(snapshot);
  CHECK(first_record(3) == first_record(3));
  CHECK(first_record(3) != first_record(5));
}

} // namespace raft_library_test
