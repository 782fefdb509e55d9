#pragma once

#include <mutex>
#include <string>
#include <utility>
#include <variant>

#include "messages/ids.hpp"
#include "runtime/backup/http_transport.hpp"

namespace cafmq::backup {

struct s3_credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;
  wall_time_ms expires = 0; ///< 0: unknown

  bool operator==(const s3_credentials&) const = default;
};

/// A file of AWS's tools, which another program may rewrite.
struct credentials_file {
  std::string path;
  std::string profile;
};
/// A token in a file, which STS exchanges for the credentials of a role.
struct web_identity {
  std::string endpoint;
  std::string token_file;
  std::string role;
  std::string session;
};
/// Version 2 of EC2's instance metadata service.
struct instance_role {
  std::string endpoint;
};
/// The agent of ECS, or of EKS Pod Identity.
struct container_role {
  std::string url;
  std::string token_file; ///< it is read for each request, and has priority
  std::string token;
};
using credentials_source =
  std::variant<s3_credentials, credentials_file, web_identity, instance_role, container_role>;

/// Asks this source and no other. No error holds a secret. Errors: config_invalid, io_error.
caf::expected<s3_credentials> fetch_credentials(const credentials_source& source,
                                                const http_transport& send);

/// Renews credentials before they expire. Several threads may use it.
class credentials_cache {
public:
  credentials_cache(credentials_source source, http_transport send)
      : source_(std::move(source)), send_(std::move(send)) {}

  /// While the source fails, the last credentials serve until they expire.
  caf::expected<s3_credentials> current(wall_time_ms now);
  /// After a server has refused these: whether the source has others.
  bool replace(const s3_credentials& refused, wall_time_ms now);

private:
  caf::error renew(wall_time_ms now);

  credentials_source source_;
  http_transport send_;
  std::mutex mutex_;
  s3_credentials known_;
  wall_time_ms renew_at_ = 0;
};

} // namespace cafmq::backup
