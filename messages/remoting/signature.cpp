#include "messages/remoting/signature.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <vector>

#include "messages/codec/base64.hpp"

namespace cafmq::remoting {

namespace {

using named_value = std::pair<std::string_view, std::string_view>;

/// Looking up the algorithms takes longer than signing a small request, so each thread does it
/// once.
EVP_MAC_CTX* hmac_context() {
  thread_local const auto context = [] {
    const std::unique_ptr<EVP_MAC, decltype(&EVP_MAC_free)> hmac{
      EVP_MAC_fetch(nullptr, "HMAC", nullptr), EVP_MAC_free};
    std::unique_ptr<EVP_MAC_CTX, decltype(&EVP_MAC_CTX_free)> made{
      hmac ? EVP_MAC_CTX_new(hmac.get()) : nullptr, EVP_MAC_CTX_free};
    std::string digest = "SHA1";
    const std::array settings{OSSL_PARAM_construct_utf8_string("digest", digest.data(), 0),
                              OSSL_PARAM_construct_end()};
    if (made && EVP_MAC_CTX_set_params(made.get(), settings.data()) != 1) made.reset();
    return made;
  }();
  return context.get();
}

/// Empty if OpenSSL fails.
std::string sign(std::vector<named_value> fields, std::string_view body, std::string_view secret) {
  std::ranges::sort(fields);
  std::string values;
  for (const auto& [name, value] : fields)
    values += value;
  return base64(hmac_sha1(secret, values, body));
}

bool is_equal(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

} // namespace

std::string hmac_sha1(std::string_view secret, std::string_view text, std::string_view more) {
  // A null key would mean the previous one.
  const auto bytes = [](std::string_view some) {
    return reinterpret_cast<const unsigned char*>(some.empty() ? "" : some.data());
  };
  auto* const context = hmac_context();
  // Setting a key takes as long as signing a small request, and most requests have the last one.
  thread_local std::string last_secret;
  const bool has_key = !secret.empty() && is_equal(secret, last_secret);
  if (!has_key) last_secret.clear();
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  std::size_t size = 0;
  if (context == nullptr
      || (has_key ? EVP_MAC_init(context, nullptr, 0, nullptr)
                  : EVP_MAC_init(context, bytes(secret), secret.size(), nullptr))
           != 1
      || EVP_MAC_update(context, bytes(text), text.size()) != 1
      || EVP_MAC_update(context, bytes(more), more.size()) != 1
      || EVP_MAC_final(context, digest.data(), &size, digest.size()) != 1)
    return {};
  if (!has_key) last_secret = secret;
  return {reinterpret_cast<const char*>(digest.data()), size};
}

std::string signature_of(const command_fields& fields, std::string_view body,
                         std::string_view secret) {
  std::vector<named_value> signed_fields{fields.begin(), fields.end()};
  return sign(std::move(signed_fields), body, secret);
}

bool is_signed_with(const command& request, std::string_view secret) {
  const auto* stated = request.find(signature_field);
  if (stated == nullptr || stated->empty() || secret.empty()) return false;
  for (const std::string_view left_out : {"", "_UNIQUE_KEY_QUERY", "SecurityToken"}) {
    if (!left_out.empty() && request.find(left_out) == nullptr) continue;
    std::vector<named_value> fields;
    fields.reserve(request.fields.size());
    for (const auto& field : request.fields)
      if (field.first != signature_field && field.first != left_out) fields.push_back(field);
    if (is_equal(sign(std::move(fields), request.body, secret), *stated)) return true;
  }
  return false;
}

} // namespace cafmq::remoting
