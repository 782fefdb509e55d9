#include "messages/codec/list_position.hpp"

#include <charconv>

#include "messages/codec/base64.hpp"

namespace cafmq {

namespace {

/// Reads a number and the dot behind it.
template <class Number>
bool take_token_field(std::string_view& rest, Number& value) {
  const auto [end, problem] = std::from_chars(rest.data(), rest.data() + rest.size(), value);
  rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
  if (problem != std::errc{} || !rest.starts_with('.')) return false;
  rest.remove_prefix(1);
  return true;
}

} // namespace

std::string token_of(const list_position& position) {
  const auto& first = position.first;
  std::string token;
  for (const auto field : {std::int64_t{position.list}, std::int64_t{position.has_gaps},
                           first.stored, std::int64_t{first.queue}, first.offset})
    token.append(std::to_string(field)).push_back('.');
  return token + base64_url(first.broker);
}

std::optional<list_position> parse_list_position(std::string_view token) {
  list_position position;
  auto& first = position.first;
  auto rest = token;
  int gaps = 0;
  if (!take_token_field(rest, position.list) || !take_token_field(rest, gaps)
      || !take_token_field(rest, first.stored) || !take_token_field(rest, first.queue)
      || !take_token_field(rest, first.offset))
    return std::nullopt;
  position.has_gaps = gaps != 0;
  first.broker = from_base64(rest).value_or("");
  if (first.stored < 0 || first.queue < 0 || first.offset < list_place::before_all
      || first.broker.empty() || token_of(position) != token)
    return std::nullopt;
  return position;
}

} // namespace cafmq
