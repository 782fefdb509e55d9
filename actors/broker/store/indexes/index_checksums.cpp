#include "actors/broker/store/indexes/index_checksums.hpp"

#include <algorithm>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/crc32.hpp"

namespace cafmq {

namespace {

constexpr std::size_t index_crc_bytes = 4;

} // namespace

void index_checksums::set(std::size_t block, std::uint32_t crc) {
  if (block >= blocks.size()) blocks.resize(block + 1, unknown);
  blocks[block] = crc;
}

std::string encode_index_checksums(const index_checksums& sums,
                                   std::span<const std::uint8_t> header) {
  std::vector<std::uint8_t> bytes(header.size() + 1 + (sums.blocks.size() + 1) * index_crc_bytes);
  auto* to = std::ranges::copy(header, bytes.data()).out;
  *to++ = sums.has_wrong_slots ? 1 : 0;
  for (const auto crc : sums.blocks) {
    store_big_endian(to, crc);
    to += index_crc_bytes;
  }
  store_big_endian(to, crc32({bytes.data(), to}));
  return {bytes.begin(), bytes.end()};
}

std::optional<index_checksums> decode_index_checksums(std::string_view text,
                                                      std::span<const std::uint8_t> header) {
  const std::vector<std::uint8_t> bytes(text.begin(), text.end());
  if (bytes.size() < header.size() + 1 + index_crc_bytes) return std::nullopt;
  const auto body = std::span{bytes}.first(bytes.size() - index_crc_bytes);
  if (load_big_endian<std::uint32_t>(bytes.data() + body.size()) != crc32(body)
      || !std::ranges::equal(body.first(header.size()), header))
    return std::nullopt;
  index_checksums result{.has_wrong_slots = body[header.size()] != 0};
  for (auto at = header.size() + 1; at + index_crc_bytes <= body.size(); at += index_crc_bytes)
    result.blocks.push_back(load_big_endian<std::uint32_t>(body.data() + at));
  return result;
}

} // namespace cafmq
