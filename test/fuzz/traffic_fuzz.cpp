// Throws arbitrary bytes at a drill's readers of TLS, remoting, gRPC and the native protocol. The
// input is a run of chunks, each with a byte for its direction and size.
// Run: build-fuzz/test/traffic_fuzz -max_total_time=60

#include "runtime/testing/scenario/traffic/program_deliveries.hpp"
#include "runtime/testing/scenario/traffic/program_pauses.hpp"
#include "runtime/testing/scenario/traffic/program_sends.hpp"
#include "runtime/testing/scenario/traffic/traffic_reader.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace cafmq::scenario;
  std::string_view rest{reinterpret_cast<const char*>(data), size};
  tls_secrets secrets;
  secrets.add_line(rest);
  for (const char* label : {"CLIENT_RANDOM", "CLIENT_TRAFFIC_SECRET_0", "SERVER_TRAFFIC_SECRET_0"})
    secrets.add_line(label + (" " + std::string(64, '0')) + " 0123");
  traffic_reader reader{{}, {}};
  for (story_time at{0}; !rest.empty(); ++at) {
    const auto head = static_cast<std::uint8_t>(rest.front());
    const auto bytes = rest.substr(1, head / 2);
    rest.remove_prefix(1 + bytes.size());
    reader.read({at, 1, static_cast<captured_bytes::kind>(head % 2), "app", "", bytes}, secrets);
  }
  const story scenario;
  const auto timeline = timeline_of(reader.calls(), {}, {});
  const program_sends sends{scenario, timeline, {}};
  chronicle run;
  observed_traffic observed{.pauses = longest_pauses(timeline, {}, {}, {scenario, run})};
  sends.add_to(observed, run);
  program_deliveries{scenario, timeline, {}}.add_to(
    observed, run, [&](const wire_message& one) { return sends.name_of(one); });
  return 0;
}
