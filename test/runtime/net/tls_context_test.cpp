#include <doctest/doctest.h>
#include <filesystem>
#include <openssl/ssl.h>

#include "runtime/net/test_authority.hpp"
#include "runtime/net/tls_session.hpp"

namespace cafmq::test::tls_context_test {
namespace {

struct node_files : test_authority {
  std::string first = issue_node("node");
  node_config config;

  node_files() { config.cluster_tls = node_settings("node", cluster_tls_mode::required); }

  std::string problem() const {
    const auto terms = tls_terms::make(config);
    REQUIRE_FALSE(terms);
    return sentence(terms.error());
  }
};

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

std::string certificate_in(const std::shared_ptr<SSL_CTX>& context) {
  return to_pem(*SSL_CTX_get0_certificate(context.get()));
}

} // namespace

TEST_CASE_FIXTURE(node_files, "tls_context: a wrong key file is named with its setting") {
  const auto& key = config.cluster_tls.key_path;
  const std::string named = "node.clusterTlsKeyPath: " + key;
  issue_node("other");
  std::filesystem::rename(key_file("other"), key);
  CHECK(has(problem(), named + " cannot be used: it is not the key of"));
  write(key,
        to_pem(*private_key_ptr{EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free}));
  CHECK(has(problem(), named + " cannot be used: it is not the key of"));
  for (const auto& text : {std::string{}, first}) {
    write(key, text);
    CHECK(has(problem(), named + " cannot be used: it holds no PEM private key"));
  }
  std::filesystem::remove(key);
  CHECK(has(problem(), named + " cannot be used: No such file"));
  std::filesystem::create_directory(key);
  CHECK(has(problem(), named));
}

TEST_CASE_FIXTURE(node_files, "tls_context: a node refuses a certificate that its peers would") {
  issue("node", {.common_name = "billing"});
  CHECK(has(problem(), "it is for billing, but node.clusterTlsNodeNames is cafmq-node"));
  issue("node", {certificate_kind::client, default_node_name});
  CHECK(has(problem(), "purpose"));
  issue("node", {.common_name = default_node_name, .lifetime = std::chrono::seconds{-60}});
  CHECK(has(problem(), "expired"));
  issue_node("node");
  write(trust_file(), test_authority{}.pem());
  CHECK(has(problem(), "issuer"));
  write(trust_file(), "");
  CHECK(has(problem(), "node.clusterTlsTrustCertPath"));
}

TEST_CASE_FIXTURE(node_files,
                  "tls_context: renewed files are used, and half-written ones are not") {
  config.tls_server_cert_path = certificate_file("node");
  config.tls_server_key_path = key_file("node");
  const auto made = tls_terms::make(config);
  REQUIRE(made);
  auto& terms = **made;
  const auto first_end = terms.certificate_ends();
  const auto second =
    issue("next", {.common_name = default_node_name, .lifetime = std::chrono::days{2}});
  std::filesystem::rename(key_file("next"), key_file("node"));
  CHECK_FALSE(terms.reload());
  CHECK(certificate_in(terms.identity()) == first);
  CHECK(certificate_in(terms.cluster()->current()) == first);
  std::filesystem::rename(certificate_file("next"), certificate_file("node"));
  CHECK(terms.reload());
  CHECK(certificate_in(terms.identity()) == second);
  CHECK(certificate_in(terms.cluster()->current()) == second);
  CHECK(terms.certificate_ends() > first_end);
}

TEST_CASE_FIXTURE(node_files, "tls_context: applications never get an unusable replacement") {
  config.tls_server_cert_path = certificate_file("node");
  config.tls_server_key_path = key_file("node");
  const auto shared = *tls_terms::make(config);
  config.cluster_tls = {};
  auto terms = *tls_terms::make(config);
  SUBCASE("expired") { issue("node", {.common_name = "n", .lifetime = std::chrono::seconds{-60}}); }
  SUBCASE("for clients") { issue("node", {certificate_kind::client, "n"}); }
  SUBCASE("with half a chain") {
    write(certificate_file("node"), issue_node("node") + pem().substr(0, 200));
  }
  SUBCASE("that the node refuses for itself") {
    const test_authority foreign;
    write(certificate_file("node"), foreign.issue_node("node"));
    std::filesystem::rename(foreign.key_file("node"), key_file("node"));
    terms = shared;
  }
  CHECK_FALSE(terms->reload());
  CHECK(certificate_in(terms->identity()) == first);
  const auto next = issue_node("node");
  CHECK(terms->reload());
  CHECK(certificate_in(terms->identity()) == next);
}

TEST_CASE_FIXTURE(node_files, "tls_context: a certificate ends no later than its authority") {
  issue("node", {.common_name = default_node_name, .lifetime = std::chrono::days{365}});
  const auto terms = tls_terms::make(config);
  REQUIRE(terms);
  CHECK((*terms)->certificate_ends() == expiry_of(*certificates_in(pem()).front()));
}

} // namespace cafmq::test::tls_context_test
