#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <string>
#include <string_view>

#include "config/tier_options.hpp"
#include "runtime/backup/s3_credentials.hpp"

namespace cafmq::backup {

inline constexpr std::string_view s3_scheme = "s3://";

/// Where a bucket is reached.
struct s3_address {
  std::string bucket;
  std::string region;
  std::string endpoint;         ///< empty: that of AWS for the region
  bool is_virtual_host = false; ///< the bucket is in the host name, and not in the path

  /// Without a slash at the end.
  std::string url() const;
  bool operator==(const s3_address&) const = default;
};

bool is_region_name(std::string_view text);
/// Whether it is http://HOST[:PORT] or https://HOST[:PORT].
bool is_endpoint(std::string_view text);

struct s3_settings {
  std::string name;   ///< s3://BUCKET/PREFIX
  std::string prefix; ///< empty, or with a slash at the end
  s3_address address;
  bool has_fixed_addressing = false;
  std::string ca_bundle; ///< empty: the system's
  credentials_source credentials;
  std::vector<std::string> write_headers; ///< for encryption and the storage class
  int attempts_max = 7;                   ///< of a request; the pauses double from 250 ms
};

using s3_options = bucket_options;

/// The value of an environment variable; empty if it is not set.
using environment = std::function<std::string(const char* name)>;
std::string process_variable(const char* name);

/// Completes the options from the variables and the credentials file of AWS's tools. It contacts
/// no server, and no error holds credentials. Errors: config_invalid, io_error.
caf::expected<s3_settings> resolve_s3(std::string_view url, const s3_options& options,
                                      const environment& variable);

} // namespace cafmq::backup
