#include "runtime/backup/s3_client.hpp"

#include <algorithm>
#include <array>
#include <openssl/evp.h>
#include <set>
#include <utility>

#include "messages/errors.hpp"
#include "messages/transactions.hpp"
#include "runtime/backup/xml_tree.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::backup {

namespace {

constexpr long range_stall_seconds = 10; // a consumer is waiting
constexpr std::chrono::milliseconds first_pause{250};
constexpr std::size_t error_bytes_max = 64UL * 1024;
constexpr int redirects_max = 5;

/// Empty if OpenSSL does not offer the algorithm.
std::vector<unsigned char> digest_of(std::string_view bytes, const EVP_MD* algorithm) {
  std::vector<unsigned char> digest(EVP_MAX_MD_SIZE);
  unsigned int size = 0;
  const bool is_done =
    EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, algorithm, nullptr) == 1;
  digest.resize(is_done ? size : 0);
  return digest;
}

void append_hex(std::string& to, unsigned char byte, const char* digits) {
  (to += digits[byte / 16]) += digits[byte % 16];
}

std::string sha256_header(std::string_view body) {
  std::string header = "x-amz-content-sha256: ";
  for (const auto byte : digest_of(body, EVP_sha256()))
    append_hex(header, byte, "0123456789abcdef");
  return header;
}

/// Some servers check only this one, and buckets with Object Lock require it.
std::vector<std::string> md5_headers(std::string_view body) {
  const auto digest = digest_of(body, EVP_md5());
  if (digest.empty()) return {};
  std::array<unsigned char, 2UL * EVP_MAX_MD_SIZE> text{};
  EVP_EncodeBlock(text.data(), digest.data(), static_cast<int>(digest.size()));
  return {std::string{"content-md5: "} + reinterpret_cast<const char*>(text.data())};
}

void replace_all(std::string& text, std::string_view old, std::string_view by) {
  if (old.empty()) return;
  for (auto at = text.find(old); at != text.npos; at = text.find(old, at + by.size()))
    text.replace(at, old.size(), by);
}

bool is_temporary(int status, const std::string& code) {
  const std::set<std::string_view> codes{
    "BadDigest",      "IncompleteBody",     "InternalError", "OperationAborted",
    "RequestTimeout", "ServiceUnavailable", "SlowDown",      "XAmzContentSHA256Mismatch"};
  return (status >= 500 && status != 501) || status == 408 || status == 429 || codes.contains(code);
}

bool demands_virtual_host(const std::string& code) {
  return code == "SecondLevelDomainForbidden" || code == "PathStyleDomainForbidden";
}
bool is_archive_refusal(const std::string& code) { return code == "InvalidObjectState"; }

std::string advice_after(int status, const std::string& code) {
  if (code == "NoSuchBucket") return "; create the bucket first";
  if (is_archive_refusal(code))
    return "; the object is archived, so restore it from its storage class first";
  if (demands_virtual_host(code)) return "; use --addressing virtual";
  if (code == "RequestTimeTooSkewed") return "; correct this machine's clock";
  if (code == "InvalidAccessKeyId")
    return "; check the credentials: the access key is unknown there";
  if (code == "SignatureDoesNotMatch")
    return "; check the credentials: the secret key is wrong, or a proxy changes the request";
  if (status == 401 || status == 403)
    return "; check the credentials, their permissions, and this machine's clock";
  if (status / 100 == 3 || code == "AuthorizationHeaderMalformed")
    return "; check --region and --endpoint";
  return {};
}

std::string origin_of(const std::string& url) {
  return url.substr(0, url.find('/', url.find("//") + 2));
}

} // namespace

struct s3_client::attempt {
  s3_address address;
  s3_credentials credentials;
  std::string url;
  caf::error failure; ///< there is no reply
  http_reply reply;
  xml_element error; ///< without a name if the response has none

  const std::string& code() const { return error.child("Code").text; }

  /// Empty if there is none, or if it leads away from TLS.
  std::string redirect() const {
    auto next = reply.header("location");
    if (next.starts_with('/')) next.insert(0, origin_of(url));
    const bool is_safe =
      is_endpoint(origin_of(next)) && (next.starts_with("https:") || url.starts_with("http:"));
    return reply.status / 100 == 3 && is_safe ? next : std::string{};
  }

  bool refuses_credentials() const {
    return reply.status == 401 || (reply.status == 403 && !is_archive_refusal(code()))
           || code() == "ExpiredToken" || code() == "TokenRefreshRequired"
           || code() == "InvalidToken";
  }

  /// Servers quote the request in their errors.
  caf::error refusal(const std::string& addition) const {
    constexpr std::size_t shown_max = 500;
    auto text =
      failure ? sentence(failure) : "the server responded with " + std::to_string(reply.status);
    if (!code().empty()) text += " " + code();
    if (const auto& message = error.child("Message").text; !message.empty())
      text += " (" + message + ")";
    for (const auto* secret :
         {&credentials.session_token, &credentials.secret_key, &credentials.access_key})
      replace_all(text, *secret, "***");
    return make_error(is_archive_refusal(code()) ? errc::not_supported
                      : reply.status == 416      ? errc::store_corrupt
                                                 : errc::io_error,
                      shortened(text, shown_max) + advice_after(reply.status, code()) + addition);
  }
};

s3_client::s3_client(s3_settings settings, s3_ports ports)
    : ports_(std::move(ports)), credentials_(std::move(settings.credentials), ports_.send),
      has_fixed_addressing_(settings.has_fixed_addressing), attempts_max_(settings.attempts_max),
      write_headers_(std::move(settings.write_headers)), address_(std::move(settings.address)) {}

s3_client::attempt s3_client::try_once(const request& wanted, const std::string& redirect,
                                       std::string& response) {
  attempt result;
  auto keys = credentials_.current(ports_.clock());
  if (!keys) {
    result.failure = keys.error();
    return result;
  }
  {
    const std::lock_guard lock{mutex_};
    result.address = address_;
  }
  result.credentials = *keys;
  result.url = redirect.empty() ? result.address.url() + wanted.target : redirect;
  http_request sent{wanted.method, result.url, wanted.body};
  sent.response_bytes_max = std::max(wanted.expected_bytes + 1, error_bytes_max);
  sent.signature = signing_key{result.address.region, keys->access_key, keys->secret_key};
  if (wanted.method == "PUT") {
    sent.headers = md5_headers(wanted.body);
    sent.headers.insert(sent.headers.end(), write_headers_.begin(), write_headers_.end());
  }
  if (wanted.from) {
    sent.headers.push_back("range: bytes=" + std::to_string(*wanted.from) + "-"
                           + std::to_string(*wanted.from + wanted.expected_bytes - 1));
    sent.stall_seconds = range_stall_seconds;
  }
  sent.headers.push_back(sha256_header(wanted.body));
  if (!keys->session_token.empty())
    sent.headers.push_back("x-amz-security-token: " + keys->session_token);
  auto reply = ports_.send(sent, response);
  if (!reply) {
    result.failure = reply.error();
    return result;
  }
  result.reply = std::move(*reply);
  // A server that has already sent the status 200 reports an error in the body.
  const bool is_data = result.reply.status / 100 == 2 && response.size() == wanted.expected_bytes;
  if (!is_data && response.size() < error_bytes_max)
    if (auto root = parse_xml(response); root.name == "Error") result.error = std::move(root);
  return result;
}

bool s3_client::correct_address(const attempt& refused) {
  auto corrected = refused.address;
  if (refused.reply.status / 100 == 3 || refused.reply.status == 400)
    for (const auto& region :
         {refused.error.child("Region").text, refused.reply.header("x-amz-bucket-region")})
      if (is_region_name(region)) corrected.region = region;
  corrected.is_virtual_host |= !has_fixed_addressing_ && demands_virtual_host(refused.code());
  if (corrected == refused.address) return false;
  const std::lock_guard lock{mutex_};
  address_ = std::move(corrected);
  return true;
}

caf::expected<http_reply> s3_client::ask(const request& wanted, std::string& response) {
  std::string redirect;
  bool has_renewed = false;
  for (int failures = 0, redirects = 0;;) {
    auto done = try_once(wanted, redirect, response);
    const auto status = done.reply.status;
    if (status / 100 == 2 && done.error.name.empty()) return std::move(done.reply);
    if (wanted.method == "HEAD" ? status == 404
                                : done.code() == "NoSuchKey" && wanted.method != "PUT")
      return http_reply{404};
    redirect = done.redirect();
    if ((correct_address(done) || !redirect.empty()) && ++redirects <= redirects_max) continue;
    if (done.refuses_credentials() && !std::exchange(has_renewed, true)
        && credentials_.replace(done.credentials, ports_.clock()))
      continue;
    if (done.failure ? code_of(done.failure) != errc::io_error : !is_temporary(status, done.code()))
      return done.refusal(
        wanted.method == "PUT" && done.code() == "AccessDenied"
          ? ". If the bucket's policy demands encryption, set the options sse and sse-kms-key-id"
          : "");
    if (++failures >= attempts_max_)
      return done.refusal(", in " + std::to_string(failures) + " attempts");
    redirects = 0;
    ports_.pause(first_pause * (1 << (failures - 1)));
  }
}

} // namespace cafmq::backup
