#include <doctest/doctest.h>
#include <string>
#include <string_view>

#include "messages/filter/filter_token.hpp"

namespace filter_token_test {

using namespace cafmq;
using type = filter_token::type;

namespace {

/// The tokens of an expression, joined by blanks.
std::string tokens(std::string_view expression) {
  std::string result;
  for (std::size_t at = 0;;) {
    const auto [token, next] = next_token(expression, at);
    if (token.is == type::end) return result;
    result += (result.empty() ? "" : " ") + std::string{token.text};
    at = next;
  }
}

type first(std::string_view expression) { return next_token(expression, 0).token.is; }

} // namespace

TEST_CASE("filter_token: an expression falls into names, numbers, texts and symbols") {
  CHECK(tokens("a>=1 and(b<>'x y')") == "a >= 1 AND ( b <> 'x y' )");
  CHECK(tokens("a<-1,+2") == "a < - 1 , + 2");
  CHECK(tokens("1.5E+3 .5 5. 12L 7e") == "1.5E+3 .5 5. 12 7 e");
  CHECK(tokens("'it''s' ''") == "'it''s' ''");
}

TEST_CASE("filter_token: keywords are known in any case, names keep theirs") {
  CHECK(first("Between") == type::keyword);
  CHECK(first("betweens") == type::name);
  CHECK(tokens("Is nuLL Null_") == "IS NULL Null_");
}

TEST_CASE("filter_token: comments are passed over, and need their end") {
  CHECK(tokens("a -- b\n c /* d ** */ e") == "a c e");
  CHECK(tokens("a -- to the end") == "a");
  CHECK(first("/* a") == type::wrong);
  CHECK(first("'a") == type::wrong);
}

} // namespace filter_token_test
