#pragma once

#include <string>
#include <utility>
#include <variant>

#include "messages/errc.hpp"

namespace cafmq {

/// Why something did not work: a code for programs, a sentence for people.
struct failure {
  errc code = errc::none;
  std::string sentence;

  const std::string& message() const { return sentence; }
};

/// A value, or why there is none.
template <class T>
class [[nodiscard]] result {
public:
  result(T value) : content_(std::move(value)) {}
  result(failure why) : content_(std::move(why)) {}
  /// From the result of a class that converts to `T`.
  template <class Other, class = decltype(std::declval<Other>().operator T())>
  result(result<Other> other)
      : result(other ? result{other->operator T()} : result{other.error()}) {}

  explicit operator bool() const { return content_.index() == 0; }
  bool has_value() const { return content_.index() == 0; }
  /// Throws std::bad_variant_access if it holds no value.
  T& value() & { return std::get<0>(content_); }
  const T& value() const& { return std::get<0>(content_); }
  T&& value() && { return std::get<0>(std::move(content_)); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  /// By value, so that `for (auto& x : *call())` holds what it walks through.
  T operator*() && { return std::move(*this).value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  /// errc::none when there is a value.
  errc code() const { return has_value() ? errc::none : std::get<1>(content_).code; }
  /// The error message. Empty when there is a value.
  std::string message() const { return has_value() ? std::string{} : error().message(); }
  /// Throws std::bad_variant_access if it holds a value.
  const failure& error() const { return std::get<1>(content_); }

private:
  std::variant<T, failure> content_;
};

/// Success without a value.
struct done {};

} // namespace cafmq
