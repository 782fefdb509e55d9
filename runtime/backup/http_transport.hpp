#pragma once

#include <caf/expected.hpp>
#include <cctype>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cafmq::backup {

/// For AWS Signature Version 4.
struct signing_key {
  std::string region;
  std::string access_key;
  std::string secret_key;
};

struct http_request {
  std::string method;
  std::string url; ///< its query is sorted and escaped, as a signature needs it
  std::string_view body{};
  std::vector<std::string> headers{};
  std::size_t response_bytes_max = 0; ///< a longer response is cut off there
  std::optional<signing_key> signature{};
  std::string content_type = "application/octet-stream";
  bool is_link_local = false; ///< it uses no proxy, and times out within seconds
  long stall_seconds = 60;    ///< a transfer that makes no progress for this long has failed
};

struct http_reply {
  int status = 0;
  std::map<std::string, std::string> headers{}; ///< with names in lower case

  std::string header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string{} : found->second;
  }
};

/// Sends a request, and replaces the contents of `body`. It follows no redirect. Several threads
/// call it at once. Errors: io_error, if another attempt may help; config_invalid.
using http_transport =
  std::function<caf::expected<http_reply>(const http_request&, std::string& body)>;

inline std::string query_escaped(std::string_view value) {
  constexpr const char* digits = "0123456789ABCDEF";
  std::string result;
  for (const unsigned char c : value)
    if ((c < 128 && std::isalnum(c) != 0) || c == '-' || c == '_' || c == '.' || c == '~')
      result += static_cast<char>(c);
    else
      result += {'%', digits[c / 16], digits[c % 16]};
  return result;
}

} // namespace cafmq::backup
