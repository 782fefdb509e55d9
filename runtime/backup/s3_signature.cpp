#include "runtime/backup/s3_signature.hpp"

#include <algorithm>
#include <array>
#include <cassert>
#include <ctime>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "messages/codec/digest.hpp"

namespace cafmq::backup {

namespace {

std::string hmac_sha256(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(), &size);
  return {digest.begin(), digest.begin() + size};
}

/// As 20130524T000000Z.
std::string amz_date(wall_time_ms now) {
  const std::time_t seconds = now / 1'000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts)};
}

} // namespace

std::vector<std::string> signature_headers(const http_request& request, const signing_key& key,
                                           wall_time_ms now) {
  assert(std::ranges::any_of(request.headers, [](const std::string& one) {
    return one.starts_with("x-amz-content-sha256: ");
  }));
  const auto& url = request.url;
  const auto host_at = url.find("//") + 2;
  const auto path_at = std::min(url.find_first_of("/?", host_at), url.size());
  const auto query_at = std::min(url.find('?', path_at), url.size());
  const auto time = amz_date(now);
  std::map<std::string, std::string> headers{{"host", url.substr(host_at, path_at - host_at)},
                                             {"x-amz-date", time}};
  if (!request.body.empty()) headers["content-type"] = request.content_type;
  for (const auto& one : request.headers)
    headers[one.substr(0, one.find(':'))] = one.substr(one.find(':') + 2);
  auto canonical = request.method + "\n"
                   + (query_at == path_at ? "/" : url.substr(path_at, query_at - path_at)) + "\n"
                   + url.substr(std::min(query_at + 1, url.size())) + "\n";
  std::string names;
  for (const auto& [name, value] : headers) {
    canonical.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical += "\n" + names + "\n" + headers["x-amz-content-sha256"];
  const auto day = time.substr(0, 8);
  const auto scope = day + "/" + key.region + "/s3/aws4_request";
  auto signature = "AWS4" + key.secret_key;
  const auto to_sign = "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + sha256_hex(canonical);
  for (const auto& part :
       {day, key.region, std::string{"s3"}, std::string{"aws4_request"}, to_sign})
    signature = hmac_sha256(signature, part);
  constexpr const char* digits = "0123456789abcdef";
  auto authorization = "authorization: AWS4-HMAC-SHA256 Credential=" + key.access_key + "/" + scope
                       + ", SignedHeaders=" + names + ", Signature=";
  for (const unsigned char byte : signature)
    authorization += {digits[byte / 16], digits[byte % 16]};
  return {"Host: " + headers["host"], "x-amz-date: " + time, authorization};
}

} // namespace cafmq::backup
