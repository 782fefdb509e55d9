#pragma once

#include <httplib.h>
#include <memory>

namespace cafmq::web {

/// An HTTP server in the process of a broker, which strangers may reach. The library alone reads
/// lines, headers and bodies without end into memory, and lets one slow client hold a thread for as
/// long as it likes. Here a request has a size and a time, and those who say nothing keep nobody
/// waiting.
class guarded_server : public httplib::Server {
public:
  /// Most bytes of the first line and all headers, and of what follows them.
  static constexpr std::size_t head_bytes_max = std::size_t{64} << 10;
  static constexpr std::size_t body_bytes_max = std::size_t{8} << 20;

  /// `identity`: browsers connect by https; null: by http.
  explicit guarded_server(std::shared_ptr<ssl_ctx_st> identity);

private:
  bool process_and_close_socket(socket_t socket) override;

  std::shared_ptr<ssl_ctx_st> identity_;
};

} // namespace cafmq::web
