#pragma once

#include <cstddef>
#include <type_traits>

// The fields of an aggregate, without a list of their names.

namespace cafmq::wire {

namespace fields {

struct any_value {
  template <class T>
  operator T() const; // NOLINT(google-explicit-constructor)
};

/// The greatest number of initializers that `T` takes.
template <class T, class... Values>
constexpr std::size_t count() {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
  if constexpr (requires { T{Values{}..., any_value{}}; })
#pragma GCC diagnostic pop
    return count<T, Values..., any_value>();
  else
    return sizeof...(Values);
}

} // namespace fields

/// Calls `visit` once, with all fields of `value` in their order.
template <class T, class Visit>
decltype(auto) with_fields([[maybe_unused]] T& value, Visit visit) {
  static_assert(std::is_aggregate_v<T>);
  constexpr auto size = fields::count<std::remove_const_t<T>>();
  static_assert(size <= 24, "group some of the fields in a struct");
#define CAFMQ_FIELDS(number, ...)                                                                  \
  if constexpr (size == (number)) {                                                                \
    auto& [__VA_ARGS__] = value;                                                                   \
    return visit(__VA_ARGS__);                                                                     \
  }
  if constexpr (size == 0) return visit();
  CAFMQ_FIELDS(1, a)
  CAFMQ_FIELDS(2, a, b)
  CAFMQ_FIELDS(3, a, b, c)
  CAFMQ_FIELDS(4, a, b, c, d)
  CAFMQ_FIELDS(5, a, b, c, d, e)
  CAFMQ_FIELDS(6, a, b, c, d, e, f)
  CAFMQ_FIELDS(7, a, b, c, d, e, f, g)
  CAFMQ_FIELDS(8, a, b, c, d, e, f, g, h)
  CAFMQ_FIELDS(9, a, b, c, d, e, f, g, h, i)
  CAFMQ_FIELDS(10, a, b, c, d, e, f, g, h, i, j)
  CAFMQ_FIELDS(11, a, b, c, d, e, f, g, h, i, j, k)
  CAFMQ_FIELDS(12, a, b, c, d, e, f, g, h, i, j, k, l)
  CAFMQ_FIELDS(13, a, b, c, d, e, f, g, h, i, j, k, l, m)
  CAFMQ_FIELDS(14, a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  CAFMQ_FIELDS(15, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  CAFMQ_FIELDS(16, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
  CAFMQ_FIELDS(17, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q)
  CAFMQ_FIELDS(18, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r)
  CAFMQ_FIELDS(19, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s)
  CAFMQ_FIELDS(20, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t)
  CAFMQ_FIELDS(21, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u)
  CAFMQ_FIELDS(22, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v)
  CAFMQ_FIELDS(23, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w)
  CAFMQ_FIELDS(24, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x)
#undef CAFMQ_FIELDS
}

} // namespace cafmq::wire
