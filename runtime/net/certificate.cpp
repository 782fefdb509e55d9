#include "runtime/net/certificate.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace cafmq {

namespace {

using bio_ptr = std::unique_ptr<BIO, decltype(&BIO_free)>;

bio_ptr bio_of(std::string_view text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

template <class Write>
std::string written_by(const Write& write) {
  const bio_ptr out{BIO_new(BIO_s_mem()), BIO_free};
  if (!out || write(out.get()) != 1) return {};
  std::string text(BIO_ctrl_pending(out.get()), '\0');
  BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

std::string utf8_of(const ASN1_STRING* text) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, text);
  if (size < 0) return {};
  std::string result{bytes, bytes + size};
  OPENSSL_free(bytes);
  return result;
}

std::string ip_text_of(const ASN1_OCTET_STRING* address) {
  const auto size = static_cast<std::size_t>(ASN1_STRING_length(address));
  if (size != sizeof(in_addr) && size != sizeof(in6_addr)) return {};
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, ASN1_STRING_get0_data(address),
              text.data(), text.size());
  return text.data();
}

/// The DNS names, and the alternative names of one more type.
std::vector<std::string> alternative_names(const X509& certificate, int other_type) {
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> all{
    static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)),
    GENERAL_NAMES_free};
  std::vector<std::string> result;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const auto* value = static_cast<const ASN1_STRING*>(
      GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type));
    if (type == GEN_DNS || type == other_type)
      result.push_back(type == GEN_IPADD ? ip_text_of(value) : utf8_of(value));
  }
  return result;
}

bool set_random_serial(X509* certificate) {
  constexpr int serial_bits = 127;
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number{BN_new(), BN_free};
  return number && BN_rand(number.get(), serial_bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1
         && BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

bool add_extensions(X509* certificate, X509* issuer, const certificate_request& request) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const auto add = [&](int id, const std::string& value) {
    const std::unique_ptr<X509_EXTENSION, decltype(&X509_EXTENSION_free)> extension{
      X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str()), X509_EXTENSION_free};
    return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  };
  if (!add(NID_subject_key_identifier, "hash")) return false;
  if (request.kind == certificate_kind::authority)
    return add(NID_basic_constraints, "critical,CA:TRUE,pathlen:0")
           && add(NID_key_usage, "critical,keyCertSign,cRLSign");
  std::string hosts;
  for (const auto& host : request.hosts) {
    if (host.find(',') != std::string::npos) return false; // it would add another name
    hosts += hosts.empty() ? "" : ",";
    hosts += (is_ip_address(host) ? "IP:" : "DNS:") + host;
  }
  return add(NID_basic_constraints, "critical,CA:FALSE")
         && add(NID_key_usage, "critical,digitalSignature")
         && add(NID_ext_key_usage,
                request.kind == certificate_kind::client ? "clientAuth" : "serverAuth,clientAuth")
         && (issuer == certificate || add(NID_authority_key_identifier, "keyid"))
         && (hosts.empty() || add(NID_subject_alt_name, hosts));
}

} // namespace

certified_key issue_certificate(const certificate_request& request, const certified_key* issuer) {
  constexpr long clock_skew_seconds = 3'600;
  certified_key made{{X509_new(), X509_free}, {EVP_EC_gen("P-256"), EVP_PKEY_free}};
  if (!made.certificate || !made.key) return {};
  auto* certificate = made.certificate.get();
  const auto& signer = issuer != nullptr ? *issuer : made;
  const auto* name = reinterpret_cast<const unsigned char*>(request.common_name.c_str());
  const bool is_made =
    X509_set_version(certificate, X509_VERSION_3) == 1 && set_random_serial(certificate)
    && X509_gmtime_adj(X509_getm_notBefore(certificate), -clock_skew_seconds) != nullptr
    && X509_gmtime_adj(X509_getm_notAfter(certificate), request.lifetime.count()) != nullptr
    && X509_set_pubkey(certificate, made.key.get()) == 1
    && X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_UTF8, name, -1,
                                  -1, 0)
         == 1
    && X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate.get())) == 1
    && add_extensions(certificate, signer.certificate.get(), request)
    && X509_sign(certificate, signer.key.get(), EVP_sha256()) > 0;
  return is_made ? made : certified_key{};
}

std::string to_pem(const X509& certificate) {
  return written_by([&](BIO* out) { return PEM_write_bio_X509(out, &certificate); });
}

std::string to_pem(const EVP_PKEY& key) {
  return written_by([&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, &key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

std::vector<certificate_ptr> certificates_in(std::string_view pem) {
  std::vector<certificate_ptr> result;
  if (const auto in = bio_of(pem))
    while (auto* next = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr))
      result.emplace_back(next, X509_free);
  ERR_clear_error(); // the end of the text counts as one
  return result;
}

private_key_ptr private_key_in(std::string_view pem) {
  const auto no_passphrase = [](char*, int, int, void*) { return -1; }; // instead of a prompt
  const auto in = bio_of(pem);
  auto* key = in ? PEM_read_bio_PrivateKey(in.get(), nullptr, no_passphrase, nullptr) : nullptr;
  ERR_clear_error();
  return {key, EVP_PKEY_free};
}

std::vector<std::string> names_of(const X509& certificate) {
  auto result = alternative_names(certificate, GEN_URI);
  const auto* subject = X509_get_subject_name(&certificate);
  for (int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1); at >= 0;
       at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) {
    auto name = utf8_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    if (std::ranges::count(result, name) == 0) result.push_back(std::move(name));
  }
  return result;
}

std::vector<std::string> hosts_of(const X509& certificate) {
  return alternative_names(certificate, GEN_IPADD);
}

bool is_for_host(X509& certificate, const std::string& host) {
  if (is_ip_address(host)) return X509_check_ip_asc(&certificate, host.c_str(), 0) == 1;
  // OpenSSL would take a leading dot for "any subdomain".
  return !host.starts_with('.')
         && X509_check_host(&certificate, host.data(), host.size(),
                            X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr)
              == 1;
}

bool is_key_of(const EVP_PKEY& key, const X509& certificate) {
  const bool fits = X509_check_private_key(&certificate, &key) == 1;
  ERR_clear_error();
  return fits;
}

bool is_issued_by(X509& certificate, const X509& authority) {
  const bool is_signed = X509_verify(&certificate, X509_get0_pubkey(&authority)) == 1;
  ERR_clear_error();
  return is_signed;
}

std::int64_t expiry_of(const X509& certificate) {
  constexpr std::int64_t ms_in_second = 1'000;
  std::tm end{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(&certificate), &end) != 1) return 0;
  return std::int64_t{::timegm(&end)} * ms_in_second;
}

bool is_ip_address(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1
         || ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

std::string names_text(const std::vector<std::string>& names) {
  constexpr std::size_t length_max = 400;
  std::string text;
  for (const auto& name : names)
    text += (text.empty() ? "" : ", ") + name;
  if (text.size() > length_max) text = text.substr(0, length_max) + "...";
  std::ranges::replace_if(
    text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text.empty() ? "no name" : text;
}

} // namespace cafmq
