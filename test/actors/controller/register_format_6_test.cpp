#include <doctest/doctest.h>

#include "actors/controller/raft/raft_codec.hpp"
#include "actors/controller/register_format_6.hpp"

namespace register_format_6_test {

using namespace cafmq;

const broker_name name{"broker-a"};

/// Fields as release 1.4 wrote them.
struct fields {
  field_writer out;

  template <class... Values>
  fields& add(const Values&... values) {
    (add_one(values), ...);
    return *this;
  }
  void add_one(int number) { out.add(std::int64_t{number}); }
  void add_one(bool flag) { out.add(flag); }
  void add_one(const char* text) { out.add(std::string_view{text}); }

  /// Master 2, with a quorum of two replicas. In a command, a negative revision holds flags.
  fields& add_master(int revision) {
    return add("broker-a", 7, 2, "b:1", revision, 3, 1, "d1/quorum=2", 2, "d2/quorum=2", 3,
               "d3/quorum=2", "life", true, 0);
  }
  fields& add_replicas() {
    return add("broker-a", 0, 0, "log", 0, 2, 1, "a:1", 2, "b:1", "", false, 0);
  }
};

void check_master(const reign_register& state, bool is_pinned) {
  const auto* found = state.find(name);
  REQUIRE(found != nullptr);
  CHECK(found->reign == reign{name, 7, 2, "b:1", {1, 2, 3}, 1});
  CHECK(found->copy_ids == std::vector<std::string>{"d1", "d2", "d3"});
  CHECK(found->quorum == 2);
  CHECK(found->is_forced);
  CHECK(found->is_pinned == is_pinned);
  CHECK(state.replicas_of(name) == replica_record{name, "log", {{1, "a:1"}, {2, "b:1"}}});
}

TEST_CASE("register_format_6: each command is carried out") {
  reign_register state;
  const auto apply = [&](fields& command) {
    return reign_register::was_done(state.apply(command.out.take()));
  };
  REQUIRE(apply(fields{}.add(0, 0, 0).add_master(-1)));
  REQUIRE(apply(fields{}.add(3).add_replicas()));
  check_master(state, false);
  REQUIRE(apply(fields{}.add(4, "broker-a", 7)));
  check_master(state, true);
  REQUIRE(apply(fields{}.add(1, "broker-a", 7, 1, 1, 2, "d2")));
  CHECK(state.find(name)->reign.in_sync == std::vector<std::int64_t>{2});
  CHECK(state.find(name)->quorum == 0);
  CHECK_FALSE(apply(fields{}.add(2, "broker-a", 0)));
  REQUIRE(apply(fields{}.add(2, "broker-a")));
  CHECK(state.all().empty());
}

TEST_CASE("register_format_6: a snapshot opens whole, and is written in the present format") {
  const auto image = fields{}
                       .add(3, "broker-a", 0, 0, "", -3, 0, "", false, 0)
                       .add_replicas()
                       .add_master(1)
                       .out.take();
  reign_register state, again;
  for (std::size_t size = 0; size < image.size(); ++size)
    CHECK_FALSE(state.restore(image.substr(0, size)));
  REQUIRE(state.restore(image));
  check_master(state, true);
  CHECK(state.image() != image);
  REQUIRE(again.restore(state.image()));
  check_master(again, true);
}

} // namespace register_format_6_test
