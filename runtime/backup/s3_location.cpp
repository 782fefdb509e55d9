#include "runtime/backup/s3_location.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <openssl/evp.h>
#include <set>

#include "messages/errors.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::backup {

namespace {

/// The pauses double, and add up to 15.75 s.
constexpr int request_attempts_max = 7;
constexpr std::chrono::milliseconds first_pause{250};
constexpr std::size_t error_bytes_max = 64UL * 1024;
/// A page has up to 1,000 keys of up to 1 KiB.
constexpr std::size_t page_bytes_max = 4UL * 1024 * 1024;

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

/// libcurl 7.88 neither sends this header, which S3 requires, nor hashes an upload.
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

std::string query_escaped(std::string_view value) {
  std::string result;
  for (const unsigned char c : value)
    if ((c < 128 && std::isalnum(c) != 0) || c == '-' || c == '_' || c == '.' || c == '~')
      result += static_cast<char>(c);
    else
      append_hex(result += '%', c, "0123456789ABCDEF");
  return result;
}

void replace_all(std::string& text, std::string_view old, std::string_view by) {
  if (old.empty()) return;
  for (auto at = text.find(old); at != text.npos; at = text.find(old, at + by.size()))
    text.replace(at, old.size(), by);
}

/// Removes the next element of this name from `xml`, with all before it, and returns its contents.
std::string_view take_element(std::string_view& xml, const std::string& name) {
  const auto open = "<" + name + ">";
  const auto begin = xml.find(open);
  const auto end = xml.find("</" + name + ">", begin);
  const auto found = end == xml.npos ? "" : xml.substr(0, end).substr(begin + open.size());
  xml.remove_prefix(std::min(end, xml.size()));
  return found;
}

std::string element_text(std::string_view xml, const std::string& name) {
  constexpr std::array<std::pair<const char*, const char*>, 7> entities{{{"&lt;", "<"},
                                                                         {"&gt;", ">"},
                                                                         {"&quot;", "\""},
                                                                         {"&#34;", "\""},
                                                                         {"&apos;", "'"},
                                                                         {"&#39;", "'"},
                                                                         {"&amp;", "&"}}};
  std::string text{take_element(xml, name)};
  for (const auto& [entity, character] : entities)
    replace_all(text, entity, character);
  return text;
}

bool is_temporary(int status, const std::string& code) {
  const std::set<std::string_view> broken_uploads{"BadDigest", "IncompleteBody", "RequestTimeout",
                                                  "XAmzContentSHA256Mismatch"};
  return (status >= 500 && status != 501) || status == 408 || status == 429
         || broken_uploads.contains(code);
}

std::string refusal_text(int status, const std::string& code, const std::string& response) {
  auto text =
    "the server responded with " + std::to_string(status) + (code.empty() ? "" : " " + code);
  if (const auto message = element_text(response, "Message"); !message.empty())
    text += " (" + message + ")";
  if (code == "NoSuchBucket") return text + "; create the bucket first";
  if (status == 401 || status == 403)
    return text + "; check the credentials, their permissions, and this machine's clock";
  if (status / 100 == 3 || code == "AuthorizationHeaderMalformed")
    return text + "; check --region and --endpoint";
  return text;
}

} // namespace

std::string s3_location::url_of(const std::string& object) const {
  return settings_.bucket_url + "/" + settings_.prefix + object;
}

/// Servers quote the request in their errors.
caf::error s3_location::failure(const char* verb, const std::string& object,
                                std::string reason) const {
  constexpr std::size_t shown_max = 500;
  const auto& [access_key, secret_key, session_token] = settings_.credentials;
  for (const auto* secret : {&session_token, &secret_key, &access_key})
    replace_all(reason, *secret, "***");
  return make_error(errc::io_error, std::string{"cannot "} + verb + " " + settings_.name + "/"
                                      + object + ": " + shortened(reason, shown_max));
}

caf::expected<bool> s3_location::ask(http_request request, const char* verb,
                                     const std::string& object, std::string& response) const {
  request.response_bytes_max = std::max(request.response_bytes_max, error_bytes_max);
  request.headers.push_back(sha256_header(request.body));
  if (const auto& token = settings_.credentials.session_token; !token.empty())
    request.headers.push_back("x-amz-security-token: " + token);
  auto pause = first_pause;
  for (int attempt = 1;; ++attempt, pause *= 2) {
    const auto status = send_(request, response);
    if (status && *status / 100 == 2) return true;
    const auto code = status ? element_text(response, "Code") : "";
    if (code == "NoSuchKey" && request.method != "PUT") return false;
    const auto reason = status ? refusal_text(*status, code, response) : sentence(status.error());
    if (status ? !is_temporary(*status, code) : code_of(status.error()) != errc::io_error)
      return failure(verb, object, reason);
    if (attempt == request_attempts_max)
      return failure(verb, object, reason + ", in " + std::to_string(attempt) + " attempts");
    pause_(pause);
  }
}

caf::expected<void> s3_location::list(const std::string& folder, const object_visitor& visit) {
  const auto prefix = settings_.prefix + folder + "/";
  std::set<std::string> tokens;
  for (std::string token, page;;) {
    // libcurl 7.88 signs the query as it is written, so the parameters are in alphabetical order.
    const auto url = settings_.bucket_url + "/?"
                     + (token.empty() ? "" : "continuation-token=" + query_escaped(token) + "&")
                     + "list-type=2&max-keys=1000&prefix=" + query_escaped(prefix);
    const auto asked = ask({.method = "GET", .url = url, .response_bytes_max = page_bytes_max},
                           "list", folder, page);
    if (!asked) return asked.error();
    if (page.find("</ListBucketResult>") == page.npos)
      return failure("list", folder, "the response is not an S3 listing; check --endpoint");
    for (std::string_view rest = page; !rest.empty();) {
      const auto entry = take_element(rest, "Contents");
      const auto key = element_text(entry, "Key");
      const auto size = element_text(entry, "Size");
      std::int64_t bytes = -1;
      std::from_chars(size.data(), size.data() + size.size(), bytes);
      if (key.starts_with(prefix)) visit(key.substr(settings_.prefix.size()), bytes);
    }
    if (element_text(page, "IsTruncated") != "true") return caf::unit;
    token = element_text(page, "NextContinuationToken");
    if (token.empty() || !tokens.insert(token).second)
      return failure("list", folder, "the server does not say where its listing continues");
  }
}

caf::expected<void> s3_location::put(const std::string& object, std::string_view bytes) {
  std::string response;
  const auto asked =
    ask({.method = "PUT", .url = url_of(object), .body = bytes, .headers = md5_headers(bytes)},
        "write", object, response);
  if (!asked) return asked.error();
  return caf::unit;
}

caf::expected<bool> s3_location::get(const std::string& object, std::int64_t bytes_max,
                                     std::string& out) {
  const auto limit = static_cast<std::size_t>(bytes_max) + 1;
  return ask({.method = "GET", .url = url_of(object), .response_bytes_max = limit}, "read", object,
             out);
}

caf::expected<void> s3_location::remove(const std::string& object) {
  std::string response;
  const auto asked = ask({.method = "DELETE", .url = url_of(object)}, "remove", object, response);
  if (!asked) return asked.error();
  return caf::unit;
}

} // namespace cafmq::backup
