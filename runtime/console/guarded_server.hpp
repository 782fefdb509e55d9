#pragma once

#include <atomic>
#include <functional>
#include <httplib.h>
#include <memory>
#include <thread>

struct ssl_ctx_st;

namespace cafmq::web {

class connection_pool;

/// An HTTP server in the process of a broker, which strangers may reach. The library alone reads
/// lines, headers and bodies without end into memory, and lets one slow client hold a thread for as
/// long as it likes. Here a request has a size and a time, and those who say nothing keep nobody
/// waiting.
class guarded_server : public httplib::Server {
public:
  /// Most bytes of the first line and all headers, and of what follows them.
  static constexpr std::size_t head_bytes_max = std::size_t{64} << 10;
  static constexpr std::size_t body_bytes_max = std::size_t{8} << 20;

  /// The certificate for the next connection by https. An empty function: browsers use http.
  using identity_source = std::function<std::shared_ptr<ssl_ctx_st>()>;
  /// Sees each request before its body is read. True: it has refused it, and written the response.
  using request_guard = std::function<bool(const httplib::Request&, httplib::Response&)>;

  explicit guarded_server(identity_source identity);
  ~guarded_server() override;

  /// Serves the port that was bound, on other threads, until `end`.
  void start(request_guard is_refused);
  /// Closes the port, and waits for the requests in progress.
  void end();

private:
  void accept_connections();
  void serve(socket_t socket, connection_pool& pool);
  template <class Self>
  static void process(Self& server, httplib::Stream& stream,
                      const std::function<void(httplib::Request&)>& prepare);

  identity_source identity_;
  std::atomic<bool> ends_{false};
  std::thread acceptor_;
};

} // namespace cafmq::web
