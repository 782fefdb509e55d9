#include "messages/filter/filter_token.hpp"

#include <algorithm>
#include <array>

namespace cafmq {

namespace {

using token_type = filter_token::type;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$';
}

/// Behind blanks and comments; `npos`: a comment has no end.
std::size_t skip_blanks(std::string_view text, std::size_t at) {
  constexpr std::string_view blanks = " \t\n\r\f";
  while (at < text.size()) {
    const auto rest = text.substr(at);
    if (blanks.find(rest.front()) != std::string_view::npos) {
      ++at;
    } else if (rest.starts_with("--")) {
      at = std::min(text.find_first_of("\r\n", at), text.size());
    } else if (rest.starts_with("/*")) {
      const auto end = text.find("*/", at + 2);
      if (end == std::string_view::npos) return end;
      at = end + 2;
    } else {
      break;
    }
  }
  return at;
}

std::string_view keyword(std::string_view word) {
  constexpr std::array<std::string_view, 12> keywords{"NOT", "AND",      "OR",         "BETWEEN",
                                                      "IN",  "TRUE",     "FALSE",      "NULL",
                                                      "IS",  "CONTAINS", "STARTSWITH", "ENDSWITH"};
  const auto is_same = [](char a, char b) { return (a & ~0x20) == b; };
  for (const auto one : keywords)
    if (std::ranges::equal(word, one, is_same)) return one;
  return {};
}

std::size_t behind_digits(std::string_view text, std::size_t at) {
  while (at < text.size() && is_digit(text[at]))
    ++at;
  return at;
}

/// 12, 12L, 1.5, 1., .5, 1E10
read_token number(std::string_view text, std::size_t begin) {
  auto kind = token_type::integer;
  auto end = behind_digits(text, begin);
  if (end < text.size() && text[end] == '.') {
    kind = token_type::real;
    end = behind_digits(text, end + 1);
  }
  if (end < text.size() && (text[end] == 'e' || text[end] == 'E')) {
    const bool has_sign = end + 1 < text.size() && (text[end + 1] == '+' || text[end + 1] == '-');
    const auto digits = end + (has_sign ? 2 : 1);
    if (const auto stop = behind_digits(text, digits); stop > digits) {
      kind = token_type::real;
      end = stop;
    }
  }
  const auto value = text.substr(begin, end - begin);
  if (kind == token_type::integer && end < text.size() && (text[end] == 'l' || text[end] == 'L'))
    ++end;
  return {{kind, value, begin}, end};
}

/// A quote inside is written twice.
read_token quoted(std::string_view text, std::size_t begin) {
  auto end = begin + 1;
  while (true) {
    end = text.find('\'', end);
    if (end == std::string_view::npos)
      return {{token_type::wrong, "this string is not terminated; close it with '", begin},
              text.size()};
    if (end + 1 >= text.size() || text[end + 1] != '\'') break;
    end += 2;
  }
  return {{token_type::text, text.substr(begin, end + 1 - begin), begin}, end + 1};
}

/// What people write who know another language.
std::string_view advice(std::string_view rest) {
  if (rest.starts_with("!=")) return "!= is not known; write <>";
  if (rest.starts_with("==")) return "== is not known; write =";
  if (rest.starts_with("&&")) return "&& is not known; write AND";
  if (rest.starts_with("||")) return "|| is not known; write OR";
  if (rest.starts_with('"')) return "strings need single quotes: 'text'";
  return {};
}

} // namespace

read_token next_token(std::string_view expression, std::size_t from) {
  const auto begin = skip_blanks(expression, from);
  if (begin == std::string_view::npos)
    return {{token_type::wrong, "a comment is not terminated; close it with */", from},
            expression.size()};
  if (begin == expression.size()) return {{token_type::end, {}, begin}, begin};
  const auto rest = expression.substr(begin);
  if (const auto why = advice(rest); !why.empty())
    return {{token_type::wrong, why, begin}, expression.size()};
  if (is_letter(rest.front())) {
    const auto end =
      std::ranges::find_if_not(rest, [](char c) { return is_letter(c) || is_digit(c); });
    const auto word = rest.substr(0, static_cast<std::size_t>(end - rest.begin()));
    const auto known = keyword(word);
    return {
      {known.empty() ? token_type::name : token_type::keyword, known.empty() ? word : known, begin},
      begin + word.size()};
  }
  if (is_digit(rest.front()) || (rest.front() == '.' && rest.size() > 1 && is_digit(rest[1])))
    return number(expression, begin);
  if (rest.front() == '\'') return quoted(expression, begin);
  for (const std::string_view symbol : {"<>", "<=", ">=", "<", ">", "=", "(", ")", ",", "+", "-"})
    if (rest.starts_with(symbol))
      return {{token_type::symbol, rest.substr(0, symbol.size()), begin}, begin + symbol.size()};
  return {{token_type::wrong, "this character is not allowed here", begin}, expression.size()};
}

} // namespace cafmq
