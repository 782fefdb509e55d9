#include "actors/gateway/grpc/call_headers.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <openssl/crypto.h>
#include <tuple>
#include <utility>

#include "messages/remoting/signature.hpp"

namespace cafmq::gateway::grpc {

namespace {

/// Up to eight digits and a unit (gRPC: PROTOCOL-HTTP2.md).
std::optional<std::chrono::milliseconds> parse_timeout(std::string_view text) {
  using std::chrono::milliseconds;
  constexpr std::size_t length_max = 9;
  if (text.size() < 2 || text.size() > length_max) return std::nullopt;
  std::uint32_t digits = 0;
  const auto [end, problem] = std::from_chars(text.data(), &text.back(), digits);
  if (problem != std::errc{} || end != &text.back()) return std::nullopt;
  const std::int64_t count = digits;
  switch (text.back()) {
    case 'H': return std::chrono::hours{count};
    case 'M': return std::chrono::minutes{count};
    case 'S': return std::chrono::seconds{count};
    case 'm': return milliseconds{count};
    case 'u': return milliseconds{count / 1'000};
    case 'n': return milliseconds{count / 1'000'000};
    default: return std::nullopt;
  }
}

std::string_view part_after(std::string_view header, std::string_view label,
                            std::string_view ends) {
  const auto start = header.find(label);
  if (start == std::string_view::npos) return {};
  header.remove_prefix(start + label.size());
  return header.substr(0, header.find_first_of(ends));
}

} // namespace

void call_headers::set(std::string_view name, std::string_view value) {
  if (name == ":path")
    path = value;
  else if (name == "content-type")
    is_grpc = value.starts_with("application/grpc");
  else if (name == "grpc-timeout")
    timeout = parse_timeout(value);
  else if (name == "x-mq-client-id")
    client = value;
  else if (name == "x-mq-date-time")
    date_time = value;
  else if (name == "x-mq-language")
    language = value.substr(0, 16);
  else if (name == "authorization")
    authorization = value;
  else if (name == "x-mq-namespace")
    has_namespace = !value.empty();
}

std::string hex_digits(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string result;
  result.reserve(2 * bytes.size());
  for (const auto byte : bytes) {
    result += digits[static_cast<std::uint8_t>(byte) >> 4];
    result += digits[static_cast<std::uint8_t>(byte) & 15];
  }
  return result;
}

/// A client signs the same text for a whole second, so each thread keeps its last result.
const std::string& signature_of(std::string_view date_time, std::string_view secret) {
  struct signed_text {
    std::string date_time, secret, signature;
  };
  thread_local signed_text last;
  if (last.signature.empty() || last.date_time != date_time || last.secret != secret)
    last = {std::string{date_time}, std::string{secret},
            hex_digits(remoting::hmac_sha1(secret, date_time))};
  return last.signature;
}

/// Go's SDK appends "//Rocketmq" to the user. Go and Python write lower-case digits.
caller caller_of(const call_headers& headers) {
  if (headers.authorization.empty())
    return {.language = headers.language, .client = {headers.client}};
  std::string stated{part_after(headers.authorization, "Signature=", ", ")};
  std::ranges::transform(stated, stated.begin(), [](char digit) {
    return digit >= 'a' && digit <= 'f' ? static_cast<char>(digit - 'a' + 'A') : digit;
  });
  return {std::string{part_after(headers.authorization, "Credential=", ",/")},
          [stated, text = headers.date_time](std::string_view secret) {
            if (stated.empty() || text.empty() || secret.empty()) return false;
            const auto& right = signature_of(text, secret);
            return right.size() == stated.size()
                   && CRYPTO_memcmp(right.data(), stated.data(), right.size()) == 0;
          },
          headers.language,
          {headers.client}};
}

const std::shared_ptr<const caller>& caller_cache::of(std::shared_ptr<const call_headers> headers) {
  const auto parts = [](const call_headers& one) {
    return std::tie(one.authorization, one.date_time, one.client, one.language);
  };
  if (headers_ && parts(*headers_) == parts(*headers)) return caller_;
  headers_ = std::move(headers);
  return caller_ = std::make_shared<const caller>(caller_of(*headers_));
}

} // namespace cafmq::gateway::grpc
