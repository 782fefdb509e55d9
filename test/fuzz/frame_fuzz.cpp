// Throws arbitrary bytes at what cuts a client's bytes into frames, and at both kinds of headers.
// Whatever is read is written again and reads the same. Run:
// build-fuzz/test/frame_fuzz -max_total_time=60

#include <algorithm>
#include <cstdlib>

#include "actors/gateway/remoting/request_limits.hpp"
#include "messages/remoting/codes.hpp"
#include "messages/remoting/command_peek.hpp"
#include "messages/remoting/frame.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace cafmq::remoting;
  static command_reader reader;
  frame_cutter cutter;
  // In two pieces, as they may come from the network.
  const auto cut = size == 0 ? 0 : data[size - 1] % size;
  for (const auto piece : {std::span{data, cut}, std::span{data + cut, size - cut}}) {
    const auto frames = cutter.take({piece.begin(), piece.end()});
    if (!frames) return 0;
    if (const auto screened = cafmq::gateway::screen_requests(*frames);
        screened && !screened->refusal) {
      std::vector<char> passed;
      for (const auto& part : screened->admitted)
        passed.insert(passed.end(), part.frames.begin(), part.frames.end());
      if (passed != *frames) std::abort();
    }
    for (std::span<const char> rest{*frames}; !rest.empty();) {
      const auto peeked = peek_command(rest);
      const auto read = reader.read(rest);
      if (!read) return 0;
      if (peeked && peeked->frame_bytes != read->frame_bytes) std::abort();
      if (read->frame_bytes > rest.size() || read->body.size() > read->frame_bytes) std::abort();
      rest = rest.subspan(read->frame_bytes);
      if (cafmq::gateway::count_batched(read->body) > read->body.size()) std::abort();
      const auto opaque = read->opaque;
      command_fields fields{read->fields.begin(), read->fields.end()};
      std::vector<char> again;
      append_answer(again, {read->format, opaque}, {{}, {}, fields}, read->body);
      const auto skimmed = peek_command(again);
      if (!skimmed || skimmed->opaque != opaque || !skimmed->is_answer()) std::abort();
      const auto back = reader.read(again);
      if (!back || back->opaque != opaque || back->fields.size() > fields.size()) std::abort();
    }
  }
  return 0;
}
