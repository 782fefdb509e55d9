// Throws arbitrary bytes at everything that reads what RocketMQ's clients send: frames, both kinds
// of headers, bodies, and each request that carries a message or a pull. Run:
// build-fuzz/test/remoting_fuzz -max_total_time=60

#include <cstdlib>

#include "actors/gateway/remoting/pull_translation.hpp"
#include "actors/gateway/remoting/send_translation.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/frame.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace cafmq;
  static remoting::command_reader reader;
  static unique_key_source keys{1, 2, 3, 0};
  remoting::frame_cutter cutter;
  const auto frames = cutter.take({data, data + size});
  if (!frames) return 0;
  for (std::span<const char> rest{*frames}; !rest.empty();) {
    const auto request = reader.read(rest);
    if (!request) return 0;
    if (request->frame_bytes > rest.size()) std::abort();
    if (const auto sent = gateway::read_send(*request, {}, keys, 1); sent && sent->drafts.empty())
      std::abort();
    static_cast<void>(gateway::read_pull(*request));
    static_cast<void>(remoting::read_heartbeat(request->body));
    static_cast<void>(remoting::read_locks(request->body));
    static_cast<void>(remoting::read_filter_check(request->body));
    static_cast<void>(remoting::read_group(request->body));
    std::vector<char> out;
    remoting::append_answer(out, {request->format, request->opaque}, {}, request->body);
    rest = rest.subspan(request->frame_bytes);
  }
  return 0;
}
