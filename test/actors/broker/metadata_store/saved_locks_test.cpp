#include <doctest/doctest.h>

#include "actors/broker/metadata_store/saved_locks.hpp"

namespace cafmq::saved_locks_test {

TEST_CASE("O3 saved_locks: they count only in the version of the file that they were written for") {
  const owners_by_group locking{{{"billing"}, {{"billing"}, {{{{"orders"}, {0}}, {"a"}, true}}}}};
  auto all = locking;
  all[{"audit"}] = {{"audit"}, {{{{"orders"}, {0}}, {"b"}, false}}};
  offsets_document written;
  written.others = R"({"kept":1})";
  add_saved_locks(written, all);
  auto read = *read_offsets_json(write_offsets_json(written));
  owners_by_group expected;
  SUBCASE("the same") { expected = locking; }
  SUBCASE("a later one") { ++read.version.counter; }
  SUBCASE("a wrong type") { read.others = R"({"kept":1,"lockTable":7,"lockTableVersion":0})"; }
  SUBCASE("malformed") { read.others = R"({"kept":1,"lockTable":"[[","lockTableVersion":0})"; }
  CHECK((take_saved_locks(read.others, read.version) == expected));
  CHECK(read.others == R"({"kept":1})");
}

} // namespace cafmq::saved_locks_test
