#include <doctest/doctest.h>

#include "actors/client/simple_consumer/receive_course.hpp"
#include "messages/errors.hpp"

namespace receive_course_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

using source = receive_course::source;
const receive_course::time_point start{1h};
const source a{{"broker-a"}, {"orders"}};
const source b{{"broker-b"}, {"orders"}};

std::vector<source> asked(const std::vector<receive_course::question>& questions) {
  std::vector<source> all;
  for (const auto& one : questions)
    all.push_back(one.to);
  return all;
}

} // namespace

TEST_CASE("receive_course: each broker is asked by itself, then all wait") {
  receive_course course{start + 5s};
  CHECK(asked(course.next({a, b}, start)) == std::vector{a});
  CHECK(course.next({a, b}, start).empty());
  course.came_empty(a);
  CHECK(asked(course.next({a, b}, start)) == std::vector{b});
  course.came_empty(b);
  const auto last = course.next({a, b}, start + 1s);
  CHECK(asked(last) == std::vector{a, b});
  CHECK(last[0].suspend == 4s);
  course.came_empty(a); // its broker holds no request for so long
  CHECK(asked(course.next({a, b}, start + 2s)) == std::vector{a});
  CHECK_FALSE(course.is_over(start + 4s));
  course.came_empty(a);
  course.came_empty(b);
  CHECK(course.is_over(start + 5s));
  CHECK_FALSE(course.problem());
}

TEST_CASE("receive_course: a slow broker gets no second request from the next call") {
  receive_course course{start + 1s};
  course.adopt({a}, start);
  CHECK(course.next({a, b}, start).empty());
  CHECK(asked(course.next({a, b}, start + 200ms)) == std::vector{b});
  course.came_empty(b);
  CHECK(asked(course.next({a, b}, start + 400ms)) == std::vector{b});
  course.came_empty(a);
  CHECK(asked(course.next({a, b}, start + 500ms)) == std::vector{a});
}

TEST_CASE("receive_course: a frozen broker holds nobody up") {
  receive_course course{start};
  CHECK(asked(course.next({a, b}, start)) == std::vector{a});
  CHECK(course.next({a, b}, start + 100ms).empty());
  CHECK(asked(course.next({a, b}, start + 200ms)) == std::vector{b});
  course.came_empty(b);
  CHECK(course.next({a, b}, start + 300ms).empty());
  CHECK(course.next({a, b}, start + 400ms).empty());
  CHECK(course.is_over(start + 400ms));
}

TEST_CASE("receive_course: an error counts when no broker has answered") {
  receive_course course{start + 1s};
  course.next({a, b}, start);
  course.failed(a, make_error(errc::no_permission, "no"), start);
  course.next({a, b}, start);
  SUBCASE("one has") {
    course.came_empty(b);
    CHECK_FALSE(course.problem());
  }
  SUBCASE("only for the retry topic") {
    course.withdraw(b);
    CHECK(course.open().empty());
    CHECK(code_of(course.problem()) == errc::no_permission);
  }
  SUBCASE("none has") {
    course.failed(b, make_error(errc::no_permission, "no"), start);
    CHECK(code_of(course.problem()) == errc::no_permission);
    CHECK(course.next({a, b}, start).size() == 2);
    course.failed(a, make_error(errc::no_permission, "no"), start);
    CHECK(course.next({a, b}, start + 50ms).empty()); // it rests
    CHECK(course.next({a, b}, start + 100ms).size() == 1);
  }
}

TEST_CASE("receive_course: without any broker it ends in time") {
  receive_course course{start + 1s};
  CHECK(course.next({}, start).empty());
  CHECK_FALSE(course.is_over(start + 500ms));
  CHECK(course.next({}, start + 1s).empty());
  CHECK(course.is_over(start + 1s));
}

} // namespace receive_course_test
