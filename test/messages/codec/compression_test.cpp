#include <doctest/doctest.h>
#include <random>
#include <string>

#include "messages/codec/compression.hpp"

using namespace cafmq;

TEST_CASE("compression: each kind restores the body") {
  std::string body;
  for (int i = 0; i < 5000; ++i)
    body += "line " + std::to_string(i % 97) + '\n';
  for (auto kind : {compression::zlib, compression::lz4, compression::zstd}) {
    auto packed = compress(body, kind, 5);
    REQUIRE(packed);
    CHECK(packed->size() < body.size() / 3);
    auto restored = decompress(*packed, compression_flags(kind), decompressed_bytes_max);
    REQUIRE(restored);
    CHECK(*restored == body);
  }
}

TEST_CASE("compression: random bytes are known before they are compressed in vain") {
  std::mt19937_64 chance{1};
  auto noise = [&](std::size_t size) {
    std::string bytes(size, '\0');
    for (auto& byte : bytes)
      byte = static_cast<char>(chance());
    return bytes;
  };
  std::string digits = noise(100'000); // as much as random bytes can be and still be worth it
  for (auto& digit : digits)
    digit = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ+/"[digit & 63];
  for (const std::size_t size : {300, 4'097, 70'000, 4'000'000}) {
    CAPTURE(size);
    CHECK_FALSE(is_compressible(noise(size)));
    CHECK(is_compressible(std::string(size, 'x')));
  }
  CHECK(is_compressible(digits));
  CHECK(is_compressible(noise(50'000) + std::string(50'000, ' ')));
  CHECK_FALSE(is_compressible(*compress(digits, compression::zlib, 5)));
}

TEST_CASE("compression: a body that unpacks beyond the limit is refused, not unpacked") {
  std::string zeros(1'000'000, '\0');
  for (auto kind : {compression::zlib, compression::lz4, compression::zstd}) {
    auto packed = compress(zeros, kind, 5);
    REQUIRE(packed);
    CHECK_FALSE(decompress(*packed, compression_flags(kind), 100'000));
    CHECK(decompress(*packed, compression_flags(kind), zeros.size()));
  }
}

TEST_CASE("compression: every truncation and an unknown kind are errors") {
  std::string body(3000, 'x');
  for (auto kind : {compression::zlib, compression::lz4, compression::zstd}) {
    auto packed = compress(body, kind, 5);
    REQUIRE(packed);
    for (std::size_t length = 0; length < packed->size(); ++length)
      CHECK_FALSE(
        decompress(packed->substr(0, length), compression_flags(kind), decompressed_bytes_max));
  }
  CHECK_FALSE(decompress("abc", 1 | (5 << 8), 1000));
}

TEST_CASE("compression: LZ4 frames have independent blocks, which the Java client requires") {
  constexpr int independence = 0x20; // in the byte after the magic number
  CHECK(
    (cafmq::compress(std::string(300'000, 'x'), cafmq::compression::lz4, 5)->at(4) & independence)
    != 0);
}
