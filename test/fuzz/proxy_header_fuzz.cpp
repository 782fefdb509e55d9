// Throws arbitrary bytes at the reader of PROXY headers. A header ends where it says, and what a
// connection must keep for it is bounded. Run: build-fuzz/test/proxy_header_fuzz -max_total_time=60

#include <cstdlib>

#include "runtime/net/proxy_header.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace cafmq;
  using enum proxy_header::kind;
  const std::string_view bytes{reinterpret_cast<const char*>(data), size};
  const auto header = read_proxy_header(bytes);
  if (header.state == incomplete && size >= proxy_header_bytes_max) std::abort();
  if (header.state != complete) return 0;
  if (header.bytes > size
      || read_proxy_header(bytes.substr(0, header.bytes)).source != header.source
      || read_proxy_header(bytes.substr(0, header.bytes - 1)).state != incomplete)
    std::abort();
  return 0;
}
