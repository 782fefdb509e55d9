#include "messages/local_send.hpp"

#include <cassert>
#include <utility>

#include "messages/codec/record.hpp"

namespace cafmq {

local_send part_of(const local_send& batch, std::span<const std::size_t> numbers) {
  auto part = batch;
  if (std::cmp_equal(numbers.size(), batch.count)) return part;
  part.count = static_cast<std::int32_t>(numbers.size());
  byte_block::bytes drafts;
  auto rest = batch.drafts.span();
  for (std::size_t number = 0; !numbers.empty(); ++number) {
    const auto size = static_cast<std::size_t>(record_size(rest));
    assert(size > 0 && size <= rest.size());
    if (number == numbers.front()) {
      drafts.insert(drafts.end(), rest.begin(), rest.begin() + static_cast<std::ptrdiff_t>(size));
      numbers = numbers.subspan(1);
    }
    rest = rest.subspan(size);
  }
  part.drafts = byte_block{std::move(drafts)};
  return part;
}

} // namespace cafmq
