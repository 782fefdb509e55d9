#include <doctest/doctest.h>

#include "messages/codec/half_notes.hpp"
#include "messages/codec/properties.hpp"

namespace half_notes_test {

using namespace cafmq;

namespace {

half_note read_again(const std::vector<std::uint8_t>& draft) {
  const auto checked = check_record(draft);
  REQUIRE(checked.kind == record_kind::valid);
  CHECK(checked.record.topic == half_ends_topic);
  CHECK(find_property(checked.record.properties, "TAGS") == "d");
  return read_note(checked.record);
}

} // namespace

TEST_CASE("half_notes: what is written is read again") {
  const std::vector<ended_half> ended{{{7}, transaction_end::committed},
                                      {{9}, transaction_end::rolled_back},
                                      {{8}, transaction_end::parked},
                                      {{12}, transaction_end::moved}};
  std::vector<std::uint8_t> draft;
  encode_note(draft, ended, {{7}, {3}}, 1'800'000'000'000);
  const auto note = read_again(draft);
  CHECK(note.ended == ended);
  CHECK(note.settled == settled_halves{{7}, {3}});
}

TEST_CASE("half_notes: RocketMQ's own are read, and rubbish is passed over") {
  std::string properties;
  append_property(properties, "TAGS", "d");
  draft written;
  written.topic = half_ends_topic;
  written.body = "3,x,,-4,17,99999999999999999999,18";
  written.properties = properties;
  std::vector<std::uint8_t> bytes;
  encode_draft(bytes, written);
  const auto note = read_again(bytes);
  CHECK(note.ended
        == std::vector<ended_half>{{{3}, transaction_end::gone},
                                   {{17}, transaction_end::gone},
                                   {{18}, transaction_end::gone}});
  CHECK_FALSE(note.settled);
}

} // namespace half_notes_test
