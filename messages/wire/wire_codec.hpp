#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/ids.hpp"
#include "messages/wire.hpp"
#include "messages/wire/struct_fields.hpp"

// The encoding of the native protocol.
//
//   integer, enum, duration   its bytes, big-endian
//   bool                      one byte, 0 or 1
//   string, bytes, list, map  the number of elements in 4 bytes, then the elements
//   optional                  a bool, then the value if there is one
//   struct                    the size of the rest in 4 bytes, then the fields in their order
//
// A reader skips the bytes behind the last field that it knows. The fields that a struct's bytes
// do not reach keep their defaults.

namespace cafmq::wire {

using length = std::uint32_t;

template <class T>
concept byte_like = std::is_same_v<T, char> || std::is_same_v<T, std::uint8_t>;

class writer {
public:
  /// Appends to `out`.
  explicit writer(std::vector<char>& out) : out_(out) {}

  template <std::integral T>
  void write(T x) {
    std::array<std::uint8_t, sizeof(T)> bytes{};
    store_big_endian(bytes.data(), x);
    append(bytes.data(), bytes.size());
  }
  template <class T>
  requires std::is_enum_v<T>
  void write(T x) { write(static_cast<std::underlying_type_t<T>>(x)); }
  template <class Rep, class Period>
  void write(std::chrono::duration<Rep, Period> x) {
    write(x.count());
  }
  template <class Tag, class T>
  void write(const named_type<Tag, T>& x) {
    write(x.value);
  }
  void write(std::string_view x) { write_bytes(x.data(), x.size()); }
  void write(const byte_block& x) { write_bytes(x.data(), x.size()); }
  template <class T>
  void write(const std::vector<T>& x) {
    if constexpr (byte_like<T>)
      write_bytes(x.data(), x.size());
    else
      write_list(x);
  }
  template <class T, std::size_t Size>
  void write(const std::array<T, Size>& x) {
    write_list(x);
  }
  template <class Key, class Value, class Less>
  void write(const std::map<Key, Value, Less>& x) {
    write_list(x);
  }
  template <class First, class Second>
  void write(const std::pair<First, Second>& x) {
    write(x.first);
    write(x.second);
  }
  template <class T>
  void write(const std::optional<T>& x) {
    write(x.has_value());
    if (x) write(*x);
  }
  template <detail::wire_struct T>
  void write(const T& x) {
    const auto start = begin_struct();
    with_fields(x, [this](const auto&... field) { (this->write(field), ...); });
    end_struct(start);
  }

private:
  void append(const void* bytes, std::size_t size);
  void write_bytes(const void* bytes, std::size_t size);
  std::size_t begin_struct();
  void end_struct(std::size_t start);

  template <class List>
  void write_list(const List& elements) {
    write(static_cast<length>(elements.size()));
    for (const auto& one : elements)
      write(one);
  }

  std::vector<char>& out_;
};

/// Each `read` returns false if the input is malformed or too large. Its value is then unspecified.
class reader {
public:
  /// An encoded struct can be much smaller than the decoded one. So lists may take `list_bytes_max`
  /// of memory in all, not counting those of numbers.
  explicit reader(std::string_view input, std::size_t list_bytes_max = SIZE_MAX)
      : rest_(input), list_bytes_left_(list_bytes_max) {}

  std::size_t bytes_left() const { return rest_.size(); }

  template <std::integral T>
  bool read(T& x) {
    const auto* bytes = take(sizeof(T));
    if (bytes != nullptr) x = load_big_endian<T>(bytes);
    return bytes != nullptr;
  }
  bool read(bool& x);
  template <class T>
  requires std::is_enum_v<T>
  bool read(T& x) { return read_as<std::underlying_type_t<T>>(x); }
  template <class Rep, class Period>
  bool read(std::chrono::duration<Rep, Period>& x) {
    return read_as<Rep>(x);
  }
  template <class Tag, class T>
  bool read(named_type<Tag, T>& x) {
    return read(x.value);
  }
  /// The view points into the input.
  bool read(std::string_view& x);
  bool read(std::string& x);
  bool read(byte_block& x);
  bool read(std::vector<char>& x);
  template <class T>
  bool read(std::vector<T>& x) {
    x.clear();
    return read_list<T>([&](T&& one) { x.push_back(std::move(one)); });
  }
  template <class T, std::size_t Size>
  bool read(std::array<T, Size>& x) {
    std::size_t next = 0;
    return read_list<T>([&](T&& one) {
      if (next < Size) x[next++] = std::move(one);
    });
  }
  template <class Key, class Value, class Less>
  bool read(std::map<Key, Value, Less>& x) {
    x.clear();
    return read_list<std::pair<Key, Value>>(
      [&](auto&& one) { x.emplace_hint(x.end(), std::move(one.first), std::move(one.second)); });
  }
  template <class First, class Second>
  bool read(std::pair<First, Second>& x) {
    return read(x.first) && read(x.second);
  }
  template <class T>
  bool read(std::optional<T>& x) {
    bool has_value = false;
    x.reset();
    return read(has_value) && (!has_value || read(x.emplace()));
  }
  template <detail::wire_struct T>
  bool read(T& x) {
    std::string_view fields;
    if (!read(fields)) return false;
    const auto behind = std::exchange(rest_, fields);
    const bool is_read = with_fields(
      x, [this](auto&... field) { return ((this->rest_.empty() || this->read(field)) && ...); });
    rest_ = behind;
    return is_read;
  }

private:
  /// Null: the input is shorter.
  const std::uint8_t* take(std::size_t size);
  bool read_count(length& count, std::size_t element_bytes);

  template <class Number, class T>
  bool read_as(T& x) {
    Number number{};
    if (!read(number)) return false;
    x = static_cast<T>(number);
    return true;
  }

  template <class T, class Add>
  bool read_list(Add add) {
    length count = 0;
    if (!read_count(count, std::is_integral_v<T> ? 0 : sizeof(T))) return false;
    for (; count > 0; --count) {
      T one{};
      if (!read(one)) return false;
      add(std::move(one));
    }
    return true;
  }

  std::string_view rest_;
  std::size_t list_bytes_left_;
};

} // namespace cafmq::wire
