#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "messages/errors.hpp"
#include "messages/filter/filter_token.hpp"
#include "messages/filter/property_filter.hpp"

namespace cafmq {

namespace {

using node_type = filter_node::type;
using token_type = filter_token::type;
using value_type = filter_value::type;

/// Parts inside each other: evaluating them takes stack.
constexpr std::int32_t depth_max = 1'000;
/// Brackets and signs inside each other: reading them takes more.
constexpr std::int32_t nesting_max = 100;

/// Reads an expression by RocketMQ's grammar: OR, AND, equality, comparison, sign or NOT, value.
/// After the first problem it finds only the end.
class filter_parser {
public:
  explicit filter_parser(std::string_view expression) : expression_(expression) { advance(); }

  caf::expected<std::vector<filter_node>> parse() {
    const auto whole = condition(disjunction());
    if (token_.is != token_type::end)
      refuse_token("a condition ends here; join two with AND or OR");
    if (problem_) return std::move(*problem_);
    if (whole + 1 != nodes_.size()) nodes_.push_back(nodes_[whole]);
    return std::move(nodes_);
  }

private:
  using node_id = std::size_t;

  void advance() {
    const auto [token, next] = next_token(expression_, next_);
    token_ = token;
    next_ = next;
    if (token.is == token_type::wrong) refuse(token.position, std::string{token.text});
  }

  /// Only the first problem counts.
  void refuse(std::size_t position, const std::string& why) {
    if (problem_) return;
    const auto before = expression_.substr(0, position);
    const auto column = 1 + std::ranges::count_if(before, [](char c) {
                          return (static_cast<unsigned char>(c) & 0xC0) != 0x80;
                        });
    problem_ = make_error(errc::subscription_parse_failed, "the filter '" + std::string{expression_}
                                                             + "' is invalid at column "
                                                             + std::to_string(column) + ": " + why);
    token_ = {.is = token_type::end, .position = position};
    next_ = expression_.size();
  }

  void refuse_token(const std::string& wanted) {
    if (token_.is == token_type::end)
      refuse(token_.position, "the expression ends too early; " + wanted);
    else
      refuse(token_.position, "'" + std::string{token_.text} + "' is not allowed here; " + wanted);
  }

  bool take_symbol(std::string_view symbol) {
    if (!token_.is_symbol(symbol)) return false;
    advance();
    return true;
  }

  bool take_keyword(std::string_view word) {
    if (!token_.is_keyword(word)) return false;
    advance();
    return true;
  }

  void expect_symbol(std::string_view symbol) {
    if (!take_symbol(symbol)) refuse_token("write " + std::string{symbol} + " here");
  }

  node_id add(filter_node node) {
    if (node.is != node_type::constant && node.is != node_type::property)
      node.depth = 1 + std::max(nodes_[node.first].depth, nodes_[node.second].depth);
    if (node.depth > depth_max)
      refuse(node.position, "more than " + std::to_string(depth_max) + " nested operations");
    nodes_.push_back(std::move(node));
    return nodes_.size() - 1;
  }

  node_id join(node_type is, node_id first, node_id second) {
    return add({.is = is, .first = first, .second = second, .position = nodes_[first].position});
  }

  node_id apply(node_type is, node_id operand, std::size_t position) {
    return add({.is = is, .first = operand, .second = operand, .position = position});
  }

  /// The source of a value, for sentences.
  std::string source(node_id id) const {
    const auto token = next_token(expression_, nodes_[id].position).token;
    return std::string{token.text};
  }

  node_id condition(node_id id) {
    if (nodes_[id].is_condition()) return id;
    const auto position = nodes_[id].position;
    if (nodes_[id].is != node_type::property)
      refuse(position, source(id) + " is not a condition; compare it with a property");
    return apply(node_type::truth_of, id, position);
  }

  // -- the grammar --------------------------------------------------------------------------------

  node_id disjunction() {
    auto left = conjunction();
    while (take_keyword("OR")) {
      const auto first = condition(left);
      left = join(node_type::disjunction, first, condition(conjunction()));
    }
    return left;
  }

  node_id conjunction() {
    auto left = equality();
    while (take_keyword("AND")) {
      const auto first = condition(left);
      left = join(node_type::conjunction, first, condition(equality()));
    }
    return left;
  }

  node_id equality() {
    auto left = comparison();
    while (true) {
      if (take_symbol("=")) {
        left = equal(left, comparison());
      } else if (take_symbol("<>")) {
        left = equal(left, comparison());
        left = apply(node_type::negation, left, nodes_[left].position);
      } else if (take_keyword("IS")) {
        const bool is_not = take_keyword("NOT");
        if (!take_keyword("NULL")) refuse_token("write NULL or NOT NULL after IS");
        left = apply(node_type::is_null, left, nodes_[left].position);
        if (is_not) left = apply(node_type::negation, left, nodes_[left].position);
      } else {
        return left;
      }
    }
  }

  node_id equal(node_id left, node_id right) {
    for (const auto id : {left, right})
      if (const auto& node = nodes_[id]; node.is == node_type::constant && node.texts.empty()
                                         && node.value.is == value_type::unknown)
        refuse(node.position, "nothing equals NULL; write IS NULL or IS NOT NULL");
    return join(node_type::equal, left, right);
  }

  node_id comparison() {
    auto left = sign();
    while (true) {
      const auto begin = token_;
      if (take_symbol("<")) {
        left = compared(node_type::less, left, sign());
      } else if (take_symbol("<=")) {
        left = compared(node_type::less_or_equal, left, sign());
      } else if (take_symbol(">")) {
        left = compared(node_type::greater, left, sign());
      } else if (take_symbol(">=")) {
        left = compared(node_type::greater_or_equal, left, sign());
      } else {
        const bool negated = take_keyword("NOT");
        if (take_keyword("BETWEEN")) {
          left = between(left, negated);
        } else if (take_keyword("IN")) {
          left = one_of(left, negated);
        } else if (const auto search = search_of(token_)) {
          advance();
          left = searched(*search, left, negated);
        } else {
          if (negated)
            refuse_token("write BETWEEN, IN, CONTAINS, STARTSWITH or ENDSWITH after NOT");
          if (begin.is == token_type::name) refuse_token(advice_on(begin.text));
          return left;
        }
      }
    }
  }

  static std::optional<node_type> search_of(const filter_token& token) {
    if (token.is_keyword("CONTAINS")) return node_type::contains;
    if (token.is_keyword("STARTSWITH")) return node_type::starts_with;
    if (token.is_keyword("ENDSWITH")) return node_type::ends_with;
    return std::nullopt;
  }

  static std::string advice_on(std::string_view word) {
    return word == "LIKE" || word == "like" ? "write CONTAINS, STARTSWITH or ENDSWITH"
                                            : "join two conditions with AND or OR";
  }

  node_id compared(node_type is, node_id left, node_id right) {
    for (const auto id : {left, right}) {
      const auto& node = nodes_[id];
      const bool is_text = node.is == node_type::constant && !node.texts.empty();
      if (is_text)
        refuse(node.position, source(id) + " is not a number; only = and <> compare strings");
      if (node.is_condition()) refuse(node.position, "only numbers can be compared with < and >");
    }
    return join(is, left, right);
  }

  node_id between(node_id left, bool negated) {
    const auto low = sign();
    if (!take_keyword("AND")) refuse_token("write BETWEEN 1 AND 10");
    const auto high = sign();
    const auto is_constant = [&](node_id id) { return nodes_[id].is == node_type::constant; };
    const auto first = compared(negated ? node_type::less : node_type::greater_or_equal, left, low);
    const auto second =
      compared(negated ? node_type::greater : node_type::less_or_equal, left, high);
    if (!problem_ && !negated && is_constant(low) && is_constant(high)
        && compare(nodes_[high].value, nodes_[low].value).value_or(0) < 0)
      refuse(nodes_[low].position, "the range is empty; write the smaller number first");
    return join(negated ? node_type::disjunction : node_type::conjunction, first, second);
  }

  node_id one_of(node_id left, bool negated) {
    const auto position = nodes_[left].position;
    if (nodes_[left].is != node_type::property)
      refuse(position, "only a property can be IN a list");
    expect_symbol("(");
    std::vector<std::string> texts{text("IN compares strings: write ('a', 'b')")};
    while (take_symbol(","))
      texts.push_back(text("IN compares strings: write ('a', 'b')"));
    expect_symbol(")");
    std::ranges::sort(texts);
    const auto found = add({.is = node_type::is_one_of,
                            .first = left,
                            .second = left,
                            .texts = std::move(texts),
                            .position = position});
    return negated ? apply(node_type::negation, found, position) : found;
  }

  node_id searched(node_type is, node_id left, bool negated) {
    std::vector<std::string> wanted{text("write the string to look for in single quotes")};
    return add({.is = is,
                .negated = negated,
                .first = left,
                .second = left,
                .texts = std::move(wanted),
                .position = nodes_[left].position});
  }

  node_id sign() {
    const auto position = token_.position;
    if (nesting_ == nesting_max)
      refuse(position, "more than " + std::to_string(nesting_max) + " nested parentheses");
    ++nesting_;
    auto result = sign_inside(position);
    --nesting_;
    return result;
  }

  node_id sign_inside(std::size_t position) {
    if (take_symbol("+")) return sign();
    if (take_symbol("-")) return apply(node_type::negative, sign(), position);
    if (take_keyword("NOT")) return apply(node_type::negation, condition(sign()), position);
    return value();
  }

  node_id value() {
    const auto token = token_;
    filter_node node{.position = token.position};
    if (take_symbol("(")) {
      const auto inside = disjunction();
      expect_symbol(")");
      return inside;
    }
    if (token.is == token_type::name) {
      // CLUSTER is added at delivery, so such a filter would match nothing and skip every message.
      if (token.text == "CLUSTER")
        refuse(token.position, "brokers do not store CLUSTER; filter by a property of your own");
      node.is = node_type::property;
      node.texts.emplace_back(token.text);
    } else if (token.is == token_type::text) {
      return add({.texts = {text("")}, .position = token.position});
    } else if (token.is == token_type::integer || token.is == token_type::real) {
      node.value = number(token);
    } else if (token.is_keyword("TRUE") || token.is_keyword("FALSE")) {
      node.value = filter_value::of(token.is_keyword("TRUE"));
    } else if (!token.is_keyword("NULL")) {
      refuse_token("write a property, a number, a 'text', TRUE or FALSE");
      return add(std::move(node));
    }
    advance();
    return add(std::move(node));
  }

  filter_value number(const filter_token& token) {
    filter_value result{.is = value_type::real};
    const auto* const end = token.text.data() + token.text.size();
    const auto read = [&](auto& place) {
      return std::from_chars(token.text.data(), end, place).ec == std::errc{};
    };
    if (token.is == token_type::real) {
      if (!read(result.real)) refuse(token.position, "this number is too large or too small");
      return result;
    }
    if (token.text.size() > 1 && token.text.front() == '0')
      refuse(token.position, "an integer must not have a leading 0");
    if (!read(result.integer)) refuse(token.position, "this number is too large");
    result.is = result.integer <= std::numeric_limits<std::int32_t>::max()
                  ? value_type::integer
                  : value_type::long_integer;
    return result;
  }

  /// A text, without its quotes.
  std::string text(const std::string& wanted) {
    if (token_.is != token_type::text) {
      refuse_token(wanted);
      return {};
    }
    std::string result;
    const auto inside = token_.text.substr(1, token_.text.size() - 2);
    for (std::size_t i = 0; i < inside.size(); ++i) {
      result += inside[i];
      if (inside[i] == '\'') ++i;
    }
    advance();
    return result;
  }

  std::string_view expression_;
  std::size_t next_ = 0;
  filter_token token_;
  std::vector<filter_node> nodes_;
  std::optional<caf::error> problem_;
  std::int32_t nesting_ = 0;
};

} // namespace

caf::expected<property_filter> property_filter::parse(std::string_view expression) {
  if (expression.size() > length_max)
    return make_error(errc::subscription_parse_failed,
                      "a filter has " + std::to_string(expression.size()) + " bytes; the limit is "
                        + std::to_string(length_max));
  auto nodes = filter_parser{expression}.parse();
  if (!nodes) return std::move(nodes.error());
  return property_filter{std::move(*nodes)};
}

} // namespace cafmq
