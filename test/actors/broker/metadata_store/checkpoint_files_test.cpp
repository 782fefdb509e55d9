#include <doctest/doctest.h>

#include "actors/broker/metadata_store/checkpoint_files.hpp"
#include "messages/codec/metadata_json.hpp"

namespace cafmq::checkpoint_files_test {

using enum checkpoint_files::urgency;
constexpr auto topics = checkpoint_files::file::topics;
constexpr log_mark mark{{7}, {4'711}, 99};

TEST_CASE("checkpoint_files: a mark holds only for the text that it was written with") {
  const auto text = with_mark(write_topics_json({}), mark);
  CHECK(mark_in(text) == mark);
  CHECK_FALSE(mark_in(text + " "));
  for (std::size_t size = 0; size < text.size(); ++size)
    CHECK_FALSE(mark_in(text.substr(0, size)));
  const auto read = read_topics_json(text);
  REQUIRE(read);
  CHECK(write_topics_json(*read) == write_topics_json({}));
}

TEST_CASE("checkpoint_files: a large file waits until the log has grown by its size") {
  checkpoint_files files;
  files.note_stored(topics, with_mark("{" + std::string(1'000'000, ' '), mark));
  const log_mark later{{8}, {5'000}, 1};
  CHECK_FALSE(files.is_due(topics, changed, later));
  CHECK(files.is_due(topics, stopping, later));
  CHECK_FALSE(files.is_due(topics, stopping, mark));
  files.note_changed(topics);
  files.note_logged(900'000);
  CHECK_FALSE(files.is_due(topics, amortized, later));
  CHECK(files.is_due(topics, changed, later));
  files.note_logged(100'000);
  CHECK(files.is_due(topics, amortized, later));
}

TEST_CASE("checkpoint_files: a file is written when the log begins or ceases to count") {
  checkpoint_files files;
  CHECK_FALSE(files.is_due(topics, stopping, mark));
  files.note_stored(topics, "{}");
  CHECK(files.is_foreign(topics));
  CHECK_FALSE(files.is_due(topics, amortized, std::nullopt));
  CHECK(files.is_due(topics, amortized, mark));
  files.note_stored(topics, with_mark("{}", mark));
  CHECK(files.is_due(topics, amortized, std::nullopt));
}

} // namespace cafmq::checkpoint_files_test
