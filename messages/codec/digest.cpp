#include "messages/codec/digest.hpp"

#include <cassert>
#include <openssl/evp.h>

namespace cafmq {

namespace {

template <std::size_t Size>
std::array<std::uint8_t, Size> digest(const EVP_MD* algorithm, std::string_view bytes) {
  std::array<std::uint8_t, Size> result{};
  unsigned size = 0;
  [[maybe_unused]] const int done =
    EVP_Digest(bytes.data(), bytes.size(), result.data(), &size, algorithm, nullptr);
  assert(done == 1 && size == Size);
  return result;
}

} // namespace

std::string sha256_hex(std::string_view bytes) {
  constexpr char digits[] = "0123456789abcdef";
  std::string text;
  for (auto byte : digest<32>(EVP_sha256(), bytes)) {
    text += digits[byte >> 4];
    text += digits[byte & 15];
  }
  return text;
}

std::array<std::uint8_t, 16> md5(std::string_view text) {
  // EVP_md5() would be looked up for each digest.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", nullptr);
  return digest<16>(algorithm, text);
}

} // namespace cafmq
