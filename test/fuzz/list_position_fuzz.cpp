// Throws arbitrary text at the parser of list positions. It accepts only what it would write, and
// no place outside a queue. Run: build-fuzz/test/list_position_fuzz -max_total_time=60

#include <cstdlib>

#include "messages/codec/list_position.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace cafmq;
  const std::string text{reinterpret_cast<const char*>(data), size};
  if (const auto position = parse_list_position(text);
      position
      && (token_of(*position) != text || position->first.stored < 0 || position->first.queue < 0
          || position->first.offset < list_place::before_all))
    std::abort();
  const list_position named{static_cast<std::uint32_t>(size), {1, text + "b", 2, 3}, size % 2 == 0};
  if (parse_list_position(token_of(named)) != named) std::abort();
  return 0;
}
