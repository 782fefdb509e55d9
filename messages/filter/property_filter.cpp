#include "messages/filter/property_filter.hpp"

#include <algorithm>
#include <utility>

#include "messages/codec/properties.hpp"
#include "messages/constant_properties.hpp"

namespace cafmq {

namespace {

using node_type = filter_node::type;
using value_type = filter_value::type;

bool is_false(const filter_value& value) { return value.is == value_type::truth && !value.truth; }
bool is_true(const filter_value& value) { return value.is == value_type::truth && value.truth; }

/// Of two operands of which none decides.
filter_value undecided(const filter_value& left, const filter_value& right, bool otherwise) {
  if (left.is == value_type::unknown || right.is == value_type::unknown) return {};
  return filter_value::of(otherwise);
}

filter_value equal(const filter_value& left, const filter_value& right) {
  if (left.is == value_type::unknown)
    return right.is == value_type::unknown ? filter_value::of(true) : left;
  if (right.is == value_type::unknown) return filter_value::of(false);
  const auto order = compare(left, right);
  return order ? filter_value::of(*order == 0) : filter_value::failure();
}

bool is_in_order(node_type wanted, int order) {
  switch (wanted) {
    case node_type::less: return order < 0;
    case node_type::less_or_equal: return order <= 0;
    case node_type::greater: return order > 0;
    default: return order >= 0;
  }
}

/// False without a text to look into or to look for, with NOT as well.
filter_value look_into(const filter_node& node, const filter_value& operand) {
  const std::string_view wanted = node.texts[0];
  if (operand.is != value_type::text || wanted.empty()) return filter_value::of(false);
  const bool found = node.is == node_type::contains
                       ? operand.text.find(wanted) != std::string_view::npos
                     : node.is == node_type::starts_with ? operand.text.starts_with(wanted)
                                                         : operand.text.ends_with(wanted);
  return filter_value::of(found != node.negated);
}

} // namespace

bool filter_node::is_condition() const {
  if (is == type::constant)
    return value.is == value_type::truth || (value.is == value_type::unknown && texts.empty());
  return is != type::property && is != type::negative;
}

property_filter::property_filter(std::vector<filter_node> nodes) : nodes_(std::move(nodes)) {
  for (auto& node : nodes_) {
    if (node.is != node_type::property) continue;
    node.first =
      static_cast<std::size_t>(std::ranges::find(names_, node.texts[0]) - names_.begin());
    if (node.first == names_.size()) names_.push_back(node.texts[0]);
  }
}

bool property_filter::accepts(std::string_view properties) const {
  thread_local std::vector<std::string_view> values;
  values.assign(names_.size(), {});
  for_each_property(properties, [&](std::string_view name, std::string_view text) {
    if (const auto known = std::ranges::find(names_, name); known != names_.end())
      values[static_cast<std::size_t>(known - names_.begin())] = text;
  });
  return is_true(value(nodes_.size() - 1, values));
}

filter_value property_filter::value(std::size_t at, named_values properties) const {
  const auto& node = nodes_[at];
  switch (node.is) {
    case node_type::constant:
      return node.texts.empty() ? node.value : filter_value::of(node.texts[0]);
    case node_type::property: {
      const auto found = properties[node.first];
      if (!found.empty()) return filter_value::of(found);
      const std::string_view name = node.texts[0];
      if (name == region_property) return filter_value::of(default_region);
      return name == trace_property ? filter_value::of(std::string_view{"true"}) : filter_value{};
    }
    case node_type::conjunction: return both(node, properties);
    case node_type::disjunction: return either(node, properties);
    case node_type::less:
    case node_type::less_or_equal:
    case node_type::greater:
    case node_type::greater_or_equal: return compared(node, properties);
    default: break;
  }
  auto operand = value(node.first, properties);
  if (operand.is == value_type::failed) return operand;
  switch (node.is) {
    case node_type::negative:
      if (!operand.is_number()) return {};
      operand.integer = -operand.integer;
      operand.real = -operand.real;
      return operand;
    case node_type::truth_of:
      return operand.is == value_type::unknown ? operand : filter_value::of(is_true(operand));
    case node_type::negation:
      return operand.is == value_type::unknown ? operand : filter_value::of(!operand.truth);
    case node_type::equal: {
      const auto other = value(node.second, properties);
      return other.is == value_type::failed ? other : equal(operand, other);
    }
    case node_type::is_null: return filter_value::of(operand.is == value_type::unknown);
    case node_type::is_one_of:
      if (operand.is != value_type::text) return {};
      return filter_value::of(std::ranges::binary_search(node.texts, operand.text, std::less<>{}));
    default: return look_into(node, operand);
  }
}

/// What decides alone leaves the other operand unread, whatever that is.
filter_value property_filter::both(const filter_node& node, named_values properties) const {
  const auto left = value(node.first, properties);
  if (left.is == value_type::failed || is_false(left)) return left;
  const auto right = value(node.second, properties);
  if (right.is == value_type::failed || is_false(right)) return right;
  return undecided(left, right, true);
}

filter_value property_filter::either(const filter_node& node, named_values properties) const {
  const auto left = value(node.first, properties);
  if (left.is == value_type::failed || is_true(left)) return left;
  const auto right = value(node.second, properties);
  if (right.is == value_type::failed || is_true(right)) return right;
  return undecided(left, right, false);
}

filter_value property_filter::compared(const filter_node& node, named_values properties) const {
  const auto left = value(node.first, properties);
  if (left.is == value_type::failed || left.is == value_type::unknown) return left;
  const auto right = value(node.second, properties);
  if (right.is == value_type::failed || right.is == value_type::unknown) return right;
  const auto order = compare_numbers(left, right);
  return order ? filter_value::of(is_in_order(node.is, *order)) : filter_value::failure();
}

} // namespace cafmq
