#include <doctest/doctest.h>
#include <string_view>

#include "messages/filter/filter_value.hpp"

namespace filter_value_test {

using namespace cafmq;
using type = filter_value::type;

namespace {

filter_value integer(std::int64_t value) { return {.is = type::integer, .integer = value}; }
filter_value long_integer(std::int64_t value) {
  return {.is = type::long_integer, .integer = value};
}
filter_value real(double value) { return {.is = type::real, .real = value}; }
filter_value text(std::string_view value) { return filter_value::of(value); }

} // namespace

TEST_CASE("filter_value: numbers of different types are compared by their values") {
  CHECK(compare(integer(1), long_integer(5'000'000'000)) == -1);
  CHECK(compare(real(1.5), integer(1)) == 1);
  CHECK(compare(integer(2), real(2)) == 0);
  CHECK(compare(real(-0.0), real(0.0)) == -1);
}

TEST_CASE("filter_value: a text is read as what stands beside it") {
  CHECK(compare(text("12"), integer(12)) == 0);
  CHECK(compare(integer(13), text("12")) == 1);
  CHECK_FALSE(compare(text("12.0"), integer(12)));
  CHECK_FALSE(compare(text("5000000000"), integer(12)));
  CHECK(compare(text("5000000000"), long_integer(5'000'000'000)) == 0);
  CHECK(compare(text("NaN"), real(1e300)) == 1);
  CHECK_FALSE(compare(text("nan"), real(1)));
  CHECK_FALSE(compare(text("+-1"), integer(1)));
  CHECK_FALSE(compare(text(""), real(1)));
  CHECK(compare(text("TRUE"), filter_value::of(true)) == 0);
  CHECK(compare(filter_value::of(true), integer(1)) == -1);
}

TEST_CASE("filter_value: two texts are compared letter by letter, or as numbers") {
  CHECK(compare(text("10"), text("9")) == -1);
  CHECK(compare_numbers(text("10"), text("9")) == 1);
  CHECK_FALSE(compare_numbers(text("ten"), text("9")));
}

} // namespace filter_value_test
