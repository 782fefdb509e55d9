#pragma once

#include <algorithm>
#include <iterator>
#include <vector>

namespace cafmq {

/// For buffers that messages pass through. When `insert` grows a vector, GCC 16's library moves the
/// old bytes one at a time; `reserve` uses memcpy.
template <class Byte, class Bytes>
void append_bytes(std::vector<Byte>& to, const Bytes& more) {
  if (const auto size = to.size() + std::size(more); size > to.capacity())
    to.reserve(std::max(size, 2 * to.size()));
  to.insert(to.end(), std::begin(more), std::end(more));
}

} // namespace cafmq
