#include "actors/broker/store/sealed/key_table.hpp"

#include <bit>
#include <cassert>
#include <cstring>
#include <memory>
#include <new>
#include <openssl/evp.h>
#include <utility>

namespace cafmq {

key_digest digest_of_key(std::string_view key, std::int64_t salt) {
  // Looking the algorithm up would take longer than the digest.
  static EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context{EVP_MD_CTX_new(),
                                                                   EVP_MD_CTX_free};
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  if (!context || EVP_DigestInit_ex(context.get(), sha256, nullptr) != 1
      || EVP_DigestUpdate(context.get(), &salt, sizeof salt) != 1
      || EVP_DigestUpdate(context.get(), key.data(), key.size()) != 1
      || EVP_DigestFinal_ex(context.get(), digest.data(), nullptr) != 1)
    throw std::bad_alloc{}; // nothing else makes these fail
  key_digest result{};
  std::memcpy(result.data(), digest.data(), sizeof result);
  return result;
}

key_table::slot& key_table::shard::place_of(const key_digest& key) {
  auto at = key[1] % slots.size();
  while (std::bit_cast<std::int64_t>(slots[at].value) != 0 && slots[at].key != key)
    if (++at == slots.size()) at = 0;
  return slots[at];
}

void key_table::shard::grow() {
  for (const auto& one : std::exchange(slots, std::vector<slot>(slots.size() * 9 / 8 + 8)))
    if (std::bit_cast<std::int64_t>(one.value) != 0) place_of(one.key) = one;
}

void key_table::put(const key_digest& key, queue_offset offset, bool is_expired_tombstone) {
  auto& part = shards_[key[0] % shards_.size()];
  if (part.used * 6 >= part.slots.size() * 5) part.grow();
  auto& place = part.place_of(key);
  assert(std::bit_cast<std::int64_t>(place.value) <= offset.value);
  const bool is_new = std::bit_cast<std::int64_t>(place.value) == 0;
  if (is_new) ++part.used;
  const std::int64_t value = is_new && is_expired_tombstone ? -1 : offset.value + 1;
  place = {key, std::bit_cast<decltype(slot::value)>(value)};
}

void key_table::drain(const std::function<void(queue_offset)>& visit) {
  for (auto& part : shards_) {
    for (const auto& one : part.slots)
      if (const auto value = std::bit_cast<std::int64_t>(one.value); value > 0) visit({value - 1});
    part = shard{};
  }
}

} // namespace cafmq
