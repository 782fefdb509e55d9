#pragma once

namespace cafmq {

/// The first of from..to that `is_wanted`; `to` if there is none. It takes all after it to be
/// wanted, too.
template <class Number, class IsWanted>
Number first_wanted(Number from, Number to, IsWanted is_wanted) {
  while (from < to) {
    const auto middle = from + (to - from) / 2;
    if (is_wanted(middle))
      to = middle;
    else
      from = middle + 1;
  }
  return from;
}

} // namespace cafmq
