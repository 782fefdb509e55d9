// Reads arbitrary bytes as each message of the native protocol, and as a controller's command and
// snapshot. Whatever is read is written again and reads the same. Run:
// build-fuzz/test/wire_fuzz -max_total_time=60

#include <cstdlib>
#include <iterator>

#include "actors/controller/reign_register.hpp"
#include "messages/wire/message_registry.hpp"
#include "messages/wire/wire_codec.hpp"

namespace {

/// Empty: the bytes are refused.
std::vector<char> written_again(const cafmq::detail::message_functions& with,
                                std::string_view bytes) {
  const auto value = cafmq::detail::carry_as_value({with});
  cafmq::wire::reader from{bytes};
  std::vector<char> again;
  cafmq::wire::writer to{again};
  if (with.read(from, value->get_mutable())) with.write(to, value->get());
  return again;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::string_view bytes{reinterpret_cast<const char*>(data) + 2, size - 2};
  const auto& all = cafmq::wire::all_structs();
  const auto& with = *std::next(all.begin(), (data[0] * 256 + data[1]) % std::ssize(all))->second;
  if (const auto once = written_again(with, bytes);
      !once.empty() && written_again(with, {once.data(), once.size()}) != once)
    std::abort();

  cafmq::reign_register state, copy;
  state.restore(bytes);
  state.apply(bytes);
  if (!copy.restore(state.image()) || copy.image() != state.image()) std::abort();
  return 0;
}
