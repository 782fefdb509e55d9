#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <string>

#include "runtime/backup/s3_settings.hpp"

namespace cafmq::backup {

struct s3_ports {
  http_transport send;
  std::function<void(std::chrono::milliseconds)> pause;
  std::function<wall_time_ms()> clock;
};

/// Requests to one bucket. It signs them, follows redirects, renews credentials, and repeats a
/// request after a temporary failure. Several threads may use it.
class s3_client {
public:
  s3_client(s3_settings settings, s3_ports ports);

  struct request {
    std::string method;
    std::string target; ///< what follows the bucket in the URL
    std::string_view body{};
    /// Of an object that is read. A response of exactly this size is data, whatever it looks like.
    std::size_t expected_bytes = 0;
    std::optional<std::size_t> from{}; ///< reads only `expected_bytes` from this byte on
  };

  /// The reply has the status 404 if there is no such object. No error holds credentials. Errors:
  /// not_supported, if the object is archived; store_corrupt, if it ends before the range;
  /// io_error.
  caf::expected<http_reply> ask(const request& wanted, std::string& response);

private:
  struct attempt;

  attempt try_once(const request& wanted, const std::string& redirect, std::string& response);
  bool correct_address(const attempt& refused);

  s3_ports ports_;
  credentials_cache credentials_;
  bool has_fixed_addressing_;
  int attempts_max_;
  std::vector<std::string> write_headers_;
  std::mutex mutex_;
  s3_address address_; ///< as the server has corrected it
};

} // namespace cafmq::backup
