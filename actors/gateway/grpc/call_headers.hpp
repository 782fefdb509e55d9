#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/gateway/caller.hpp"

namespace cafmq::gateway::grpc {

/// The headers of a call that mean something to this server.
struct call_headers {
  std::string path;
  std::string client;
  std::string authorization{};
  std::string date_time{};
  std::optional<std::chrono::milliseconds> timeout{};
  bool is_grpc = false; ///< by its content type
  bool has_namespace = false;
  std::string language{};

  /// Ignores other headers, and a timeout that cannot be read.
  void set(std::string_view name, std::string_view value);
};

/// The user in `authorization`, whose signature is the HMAC-SHA1 of `date_time` in hex digits.
/// A header that cannot be read names no user.
caller caller_of(const call_headers& headers);

/// The calls of a connection share their caller while their headers name the same one. It is still
/// authenticated for each call.
class caller_cache {
public:
  const std::shared_ptr<const caller>& of(std::shared_ptr<const call_headers> headers);

private:
  std::shared_ptr<const call_headers> headers_;
  std::shared_ptr<const caller> caller_;
};

/// Upper case; empty if OpenSSL fails. It is valid until this thread's next call.
const std::string& signature_of(std::string_view date_time, std::string_view secret);

/// Upper case.
std::string hex_digits(std::string_view bytes);

} // namespace cafmq::gateway::grpc
