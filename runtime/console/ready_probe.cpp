#include "runtime/console/ready_probe.hpp"

#include <httplib.h>

namespace cafmq::web {

std::string probe_console(const std::string& host, const console_config& console,
                          const std::string& path) {
  constexpr time_t limit_seconds = 2;
  const auto origin =
    (console.use_tls ? "https://" : "http://") + host + ":" + std::to_string(console.listen_port);
  httplib::Client connection{origin};
#ifdef CPPHTTPLIB_OPENSSL_SUPPORT
  connection.enable_server_certificate_verification(false);
#endif
  connection.set_connection_timeout(limit_seconds);
  connection.set_read_timeout(limit_seconds);
  const auto response = connection.Get(path);
  if (!response) return origin + path + " does not respond";
  if (response->status == 200) return {};
  return origin + path + " says: " + response->body.substr(0, response->body.find('\n'));
}

} // namespace cafmq::web
