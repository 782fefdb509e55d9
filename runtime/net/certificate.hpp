#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct x509_st;
struct evp_pkey_st;

namespace cafmq {

// X.509 certificates and their keys. Functions that create something return null on failure.

using certificate_ptr = std::shared_ptr<x509_st>;
using private_key_ptr = std::shared_ptr<evp_pkey_st>;

struct certified_key {
  certificate_ptr certificate;
  private_key_ptr key;
};

enum class certificate_kind : std::uint8_t { authority, server_and_client, client };

struct certificate_request {
  certificate_kind kind = certificate_kind::server_and_client;
  std::string common_name;
  std::vector<std::string> hosts{}; ///< DNS names and IP addresses
  std::chrono::seconds lifetime{};
};

/// A new P-256 key and its certificate, signed by `issuer`, or by itself if that is null.
certified_key issue_certificate(const certificate_request& request, const certified_key* issuer);

std::string to_pem(const x509_st& certificate);
std::string to_pem(const evp_pkey_st& key);
std::vector<certificate_ptr> certificates_in(std::string_view pem);
/// Null also for a key with a passphrase.
private_key_ptr private_key_in(std::string_view pem);

/// The common names, DNS names and URIs.
std::vector<std::string> names_of(const x509_st& certificate);
/// The DNS names and IP addresses.
std::vector<std::string> hosts_of(const x509_st& certificate);
/// Whether it is valid for a DNS name or IP address, by the rules of HTTPS.
bool is_for_host(x509_st& certificate, const std::string& host);
bool is_key_of(const evp_pkey_st& key, const x509_st& certificate);
bool is_issued_by(x509_st& certificate, const x509_st& authority);
/// In ms since 1970.
std::int64_t expiry_of(const x509_st& certificate);

bool is_ip_address(const std::string& host);
/// Names from a peer, for a sentence: joined by commas, printable, and of bounded length.
std::string names_text(const std::vector<std::string>& names);

} // namespace cafmq
