#include <algorithm>
#include <array>
#include <caf/meta/load_callback.hpp>
#include <caf/meta/type_name.hpp>
#include <chrono>
#include <doctest/doctest.h>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "messages/type_ids.hpp"
#include "support/places.hpp"

namespace letter_shapes_test {

// Nodes and clients of different releases speak to each other, and CAF writes the fields of a
// letter one after the other, without their names. So a letter that was released never changes;
// what is new gets a letter of its own.

using namespace cafmq;

namespace {

template <class T>
void describe(std::string& to);

/// An inspector that writes down of what types a letter is made.
struct shape_writer {
  using result_type = void;
  static constexpr bool reads_state = true;
  static constexpr bool writes_state = false;

  template <class... Fields>
  void operator()(Fields&&... fields) {
    (add(fields), ...);
  }

  std::string shape() const { return is_named_ ? text_ + ")" : text_; }

private:
  std::string text_;
  bool is_named_ = false;

  void add(const caf::meta::type_name_t& name) {
    is_named_ = true;
    text_ = std::string{name.value} + "(";
  }
  template <class Field>
  void add(const Field&) {
    if (!text_.empty() && text_.back() != '(') text_ += ",";
    describe<std::remove_cvref_t<Field>>(text_);
  }
};

template <class T>
concept inspectable = requires(shape_writer writer, T& x) {
  inspect(writer, x);
};
template <class T>
concept list = requires {
  typename T::value_type;
}
&&!std::is_same_v<T, std::string>;
template <class T>
concept keyed = list<T> && requires {
  typename T::mapped_type;
};

template <class T>
void describe(std::string& to) {
  if constexpr (std::is_same_v<T, bool>)
    to += "bool";
  else if constexpr (std::is_same_v<T, std::string>)
    to += "text";
  else if constexpr (std::is_enum_v<T>)
    to += "choice" + std::to_string(sizeof(T) * 8);
  else if constexpr (std::is_integral_v<T>)
    to += (std::is_signed_v<T> ? "int" : "uint") + std::to_string(sizeof(T) * 8);
  else if constexpr (std::is_floating_point_v<T>)
    to += "real";
  else if constexpr (keyed<T>) {
    to += "{";
    describe<typename T::key_type>(to);
    to += ":";
    describe<typename T::mapped_type>(to);
    to += "}";
  } else if constexpr (inspectable<T>) {
    T sample{};
    shape_writer writer;
    inspect(writer, sample);
    to += writer.shape();
  } else if constexpr (list<T>) {
    to += "[";
    describe<typename T::value_type>(to);
    to += "]";
  } else if constexpr (requires { typename T::period; })
    to += "duration";
  else
    to += "handle";
}

#define SHAPE_OF(name) {#name, shape_of<name>()},

template <class T>
std::string shape_of() {
  std::string text;
  describe<T>(text);
  return text;
}

std::map<std::string, std::string> shapes() { return {CAFMQ_MESSAGES(SHAPE_OF)}; }

} // namespace

TEST_CASE("letters: what was released stays as it was") {
  const auto now = shapes();
  std::ifstream released{std::string{cafmq::test::folder} + "/messages/letters-1.0.txt"};
  REQUIRE(released);
  std::string name, shape;
  int count = 0;
  while (released >> name >> shape) {
    ++count;
    const auto found = now.find(name);
    REQUIRE_MESSAGE(found != now.end(), name);
    INFO(name, " was released in another shape; put what is new into a letter of its own");
    CHECK(found->second == shape);
  }
  CHECK(count > 90);
}

} // namespace letter_shapes_test
