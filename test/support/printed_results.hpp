#pragma once

#include <doctest/doctest.h>

namespace cafmq {

template <class T>
class result;

} // namespace cafmq

/// A failed assertion on a `result` prints its error. The precompiled header of the tests includes
/// this file.
template <class T>
struct doctest::StringMaker<cafmq::result<T>> {
  static String convert(const cafmq::result<T>& outcome) {
    return outcome ? "a value" : outcome.message().c_str();
  }
};
