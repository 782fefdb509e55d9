#include <doctest/doctest.h>
#include <openssl/ssl.h>
#include <string>

#include "runtime/net/test_authority.hpp"
#include "runtime/net/tls_session.hpp"

namespace tls_session_test {

using namespace cafmq;

namespace {

/// A client that trusts everybody, as RocketMQ's do by default.
struct tls_client {
  tls_client() : context(SSL_CTX_new(TLS_client_method())), session(SSL_new(context)) {
    SSL_set_bio(session, in, out);
    SSL_set_connect_state(session);
  }
  ~tls_client() {
    SSL_free(session);
    SSL_CTX_free(context);
  }
  std::string said() {
    std::string bytes(BIO_ctrl_pending(out), '\0');
    if (!bytes.empty()) BIO_read(out, bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  }
  void hear(std::vector<char>& bytes) {
    BIO_write(in, bytes.data(), static_cast<int>(bytes.size()));
    bytes.clear();
  }
  void connect(tls_session& server) {
    std::vector<char> plain, wire;
    for (int turn = 0; turn < 4 && SSL_do_handshake(session) != 1; ++turn) {
      REQUIRE(server.receive(said(), plain, wire));
      hear(wire);
    }
  }

  SSL_CTX* context;
  SSL* session;
  BIO* in = BIO_new(BIO_s_mem());
  BIO* out = BIO_new(BIO_s_mem());
};

} // namespace

TEST_CASE("tls_session: both sides understand each other, byte by byte if need be") {
  tls_client client;
  tls_session server{(*tls_terms::make({}))->identity()};
  std::vector<char> plain, wire;
  for (int turn = 0; turn < 4 && SSL_do_handshake(client.session) != 1; ++turn) {
    for (const char byte : client.said())
      REQUIRE(server.receive({&byte, 1}, plain, wire));
    client.hear(wire);
  }
  REQUIRE(SSL_write(client.session, "question", 8) == 8);
  REQUIRE(server.receive(client.said(), plain, wire));
  CHECK(std::string{plain.begin(), plain.end()} == "question");
  const std::string answer(100'000, 'a');
  REQUIRE(server.send(answer, wire));
  client.hear(wire);
  std::string heard(answer.size(), '\0');
  std::size_t size = 0;
  for (int part = 0;
       (part = SSL_read(client.session, heard.data() + size, static_cast<int>(heard.size() - size)))
       > 0;)
    size += static_cast<std::size_t>(part);
  CHECK(heard == answer);
}

TEST_CASE("tls_session: records may be cut anywhere, and follow what was received before") {
  std::string text(100'000, '\0');
  for (std::size_t i = 0; i < text.size(); ++i)
    text[i] = static_cast<char>(i % 251);
  for (const std::size_t piece : {1U, 1'000U, 16'384U, 16'407U, 200'000U}) {
    tls_client client;
    tls_session server{(*tls_terms::make({}))->identity()};
    client.connect(server);
    REQUIRE(SSL_write(client.session, text.data(), static_cast<int>(text.size())) > 0);
    const auto bytes = client.said();
    std::vector<char> plain{'>'}, wire;
    bool is_well = true;
    for (std::size_t at = 0; at < bytes.size(); at += piece)
      is_well = server.receive(std::string_view{bytes}.substr(at, piece), plain, wire) && is_well;
    CHECK(is_well);
    CHECK((std::string{plain.begin(), plain.end()} == ">" + text));
  }
}

TEST_CASE("tls_session: a server chooses AES-128, unless the client lacks it or prefers ChaCha20") {
  const auto chosen_of = [](const std::string& suites) {
    tls_client client;
    REQUIRE(SSL_set_ciphersuites(client.session, suites.c_str()) == 1);
    tls_session server{(*tls_terms::make({}))->identity()};
    client.connect(server);
    return std::string{SSL_get_cipher_name(client.session)};
  };
  const std::string aes_128 = "TLS_AES_128_GCM_SHA256", aes_256 = "TLS_AES_256_GCM_SHA384",
                    chacha = "TLS_CHACHA20_POLY1305_SHA256";
  CHECK(chosen_of(aes_256 + ":" + chacha + ":" + aes_128) == aes_128);
  CHECK(chosen_of(aes_256) == aes_256);
  CHECK(chosen_of(chacha + ":" + aes_128) == chacha);
}

TEST_CASE("tls_session: a client with a certificate can resume its session") {
  const test::test_authority authority;
  authority.issue("billing", {certificate_kind::client, "billing"});
  node_config config;
  config.tls_server_trust_cert_path = authority.trust_file();
  const auto identity = (*tls_terms::make(config))->identity();
  tls_client first, second;
  for (auto* client : {&first, &second}) {
    SSL_set_max_proto_version(client->session, TLS1_2_VERSION);
    SSL_use_certificate_file(client->session, authority.certificate_file("billing").c_str(),
                             SSL_FILETYPE_PEM);
    SSL_use_PrivateKey_file(client->session, authority.key_file("billing").c_str(),
                            SSL_FILETYPE_PEM);
    if (client == &second) SSL_set_session(second.session, SSL_get_session(first.session));
    tls_session server{identity};
    client->connect(server);
  }
  CHECK(SSL_session_reused(second.session) == 1);
}

TEST_CASE("tls_session: what is no handshake is refused") {
  tls_session server{(*tls_terms::make({}))->identity()};
  std::vector<char> plain, wire;
  CHECK_FALSE(server.receive(std::string{"\x16\x03\x01\x00\x05hello", 10}, plain, wire));
  CHECK(plain.empty());
}

} // namespace tls_session_test
