#include <doctest/doctest.h>
#include <random>

#include "messages/wire/message_registry.hpp"
#include "messages/wire/wire_codec.hpp"

namespace wire_codec_test {

using namespace cafmq;
using namespace std::string_literals;

struct part {
  std::int16_t number = 0;
};
struct whole {
  std::vector<part> parts;
  std::string name;
};
/// The same two in a later release.
struct grown_part {
  std::int16_t number = 0;
  std::string added = "default";
};
struct grown_whole {
  std::vector<grown_part> parts;
  std::string name;
  std::optional<bool> added = true;
};

template <class T>
constexpr auto wire_name(std::type_identity<T>) -> decltype(T::number, std::string_view{}) {
  return "part";
}
template <class T>
constexpr auto wire_name(std::type_identity<T>) -> decltype(T::parts, std::string_view{}) {
  return "whole";
}

template <class T>
std::string encoded(const T& value) {
  std::vector<char> bytes;
  wire::writer{bytes}.write(value);
  return {bytes.data(), bytes.size()};
}

template <class T>
std::optional<T> decoded(std::string_view bytes, std::size_t list_bytes_max = SIZE_MAX) {
  wire::reader from{bytes, list_bytes_max};
  T value{};
  return from.read(value) && from.bytes_left() == 0 ? std::optional{value} : std::nullopt;
}

TEST_CASE("wire_codec: the bytes are those of the documented encoding") {
  CHECK(encoded(whole{{{-2}}, "ab"})
        == "\0\0\0\x10"
           "\0\0\0\1"
           "\0\0\0\2\xff\xfe"
           "\0\0\0\2"
           "ab"s);
  CHECK(encoded(std::map<std::string, std::optional<bool>>{{"", true}}) == "\0\0\0\1\0\0\0\0\1\1"s);
}

TEST_CASE("wire_codec: a reader skips the fields that it does not know, at any depth") {
  const auto read = decoded<whole>(encoded(grown_whole{{{1, "one"}, {2, "two"}}, "name", false}));
  REQUIRE(read);
  CHECK(encoded(*read) == encoded(whole{{{1}, {2}}, "name"}));
}

TEST_CASE("wire_codec: fields that the writer does not know keep their defaults") {
  const auto read = decoded<grown_whole>(encoded(whole{{{1}, {2}}, "name"}));
  REQUIRE(read);
  CHECK(encoded(*read) == encoded(grown_whole{{{1, "default"}, {2, "default"}}, "name", true}));
}

TEST_CASE("wire_codec: input that is cut or malformed is refused") {
  const auto bytes = encoded(grown_whole{{{1}, {2}}, "name"});
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(decoded<grown_whole>(bytes.substr(0, size)));
  CHECK_FALSE(decoded<part>("\0\0\0\1\7"s)); // half a field
  CHECK_FALSE(decoded<bool>("\2"));
  CHECK_FALSE(decoded<std::string>("\xff\xff\xff\xff"));
  CHECK_FALSE(decoded<std::vector<part>>("\xff\xff\xff\xff"));
}

TEST_CASE("wire_codec: small input cannot take more memory than the limit") {
  const auto bytes = "\0\0\0\x64"s + std::string(400, '\0'); // 100 structs without fields
  CHECK(decoded<std::vector<grown_part>>(bytes, 100 * sizeof(grown_part)));
  CHECK_FALSE(decoded<std::vector<grown_part>>(bytes, 100 * sizeof(grown_part) - 1));
}

TEST_CASE("wire_codec: each message reads what it has written") {
  REQUIRE(wire::all_structs().size() > 200);
  std::mt19937 random{1};
  for (const auto& entry : wire::all_structs()) {
    const auto& with = *entry.second;
    CAPTURE(with.name);
    const auto written_again = [&](std::string_view bytes) {
      const auto value = detail::carry_as_value({with});
      wire::reader from{bytes};
      std::vector<char> again;
      wire::writer to{again};
      if (with.read(from, value->get_mutable())) with.write(to, value->get());
      return std::string{again.begin(), again.end()};
    };
    auto bytes = written_again("\0\0\0\0"s);
    REQUIRE_FALSE(bytes.empty());
    for (int round = 0; round < 50; ++round) {
      REQUIRE(written_again(bytes) == bytes);
      auto changed = bytes;
      changed[random() % changed.size()] = static_cast<char>(random() % 3);
      if (auto valid = written_again(changed); !valid.empty()) bytes = std::move(valid);
    }
  }
}

} // namespace wire_codec_test
