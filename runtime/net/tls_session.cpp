#include "runtime/net/tls_session.hpp"

#include <algorithm>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <utility>

#include "messages/append_bytes.hpp"

namespace cafmq {

namespace {

tls_session::wire& wire_of(BIO* bio) { return *static_cast<tls_session::wire*>(BIO_get_data(bio)); }

int read_wire(BIO* bio, char* to, std::size_t size, std::size_t* read) {
  auto& wire = wire_of(bio);
  BIO_clear_retry_flags(bio);
  *read = wire.in.empty() ? 0 : wire.in.copy(to, size);
  wire.in.remove_prefix(*read);
  if (*read > 0) return 1;
  wire.wanted = size;
  BIO_set_retry_read(bio);
  return 0;
}

int write_wire(BIO* bio, const char* from, std::size_t size, std::size_t* written) {
  append_bytes(*wire_of(bio).out, std::string_view{from, size});
  *written = size;
  return 1;
}

/// OpenSSL's memory BIOs would copy each byte once more, and keep their largest size for ever.
const BIO_METHOD* wire_method() {
  static const BIO_METHOD* const method = [] {
    auto* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "cafmq wire");
    BIO_meth_set_read_ex(made, read_wire);
    BIO_meth_set_write_ex(made, write_wire);
    BIO_meth_set_ctrl(
      made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  return method;
}

/// SSL_get_error needs an empty queue. Looking is much cheaper than clearing.
void forget_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

std::string failure_of_session(const SSL* session) {
  const auto error = ERR_peek_last_error();
  if (ERR_GET_REASON(error) == SSL_R_CERTIFICATE_VERIFY_FAILED)
    return std::string{"its certificate cannot be verified: "}
           + X509_verify_cert_error_string(SSL_get_verify_result(session));
  const auto* reason = ERR_reason_error_string(error);
  const bool is_alert =
    ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) >= SSL_AD_REASON_OFFSET;
  return std::string{is_alert ? "it refused the TLS handshake or our certificate: "
                              : "TLS failed: "}
         + (reason == nullptr ? "unknown reason" : reason);
}

certificate_ptr shared_certificate(X509* certificate) {
  if (certificate == nullptr || X509_up_ref(certificate) != 1) return nullptr;
  return {certificate, X509_free};
}

} // namespace

tls_session::tls_session(const std::shared_ptr<ssl_ctx_st>& identity, side which)
    : session_(SSL_new(identity.get())) {
  auto* bio = BIO_new(wire_method());
  if (session_ == nullptr || bio == nullptr) throw std::bad_alloc{};
  BIO_set_data(bio, &wire_);
  BIO_set_init(bio, 1);
  SSL_set_bio(session_, bio, bio);
  which == side::server ? SSL_set_accept_state(session_) : SSL_set_connect_state(session_);
}

tls_session::~tls_session() { SSL_free(session_); }

void tls_session::announce_host(const std::string& host) {
  if (!is_ip_address(host)) SSL_set_tlsext_host_name(session_, host.c_str());
}

void tls_session::decline_http2() { SSL_set_app_data(session_, this); }

void tls_session::invite_certificate() {
  SSL_set_verify(session_, SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 1; });
}

bool tls_session::has_refused_certificate() const {
  return SSL_get_verify_result(session_) != X509_V_OK;
}

bool tls_session::is_ready() const { return SSL_is_init_finished(session_) == 1; }

tls_session::decrypted tls_session::decrypt(std::string_view& bytes, std::span<char> to,
                                            std::vector<char>& out) {
  wire_ = {bytes, &out, SSL3_RT_HEADER_LENGTH};
  decrypted result;
  forget_errors();
  // It does not read on until OpenSSL asks for more: that call would cost as much as a record.
  do {
    const auto room = to.subspan(result.size);
    std::size_t read = 0;
    if (SSL_read_ex(session_, room.data(), room.size(), &read) == 1) { // also shakes hands
      result.size += read;
    } else if (const int status = SSL_get_error(session_, 0); status != SSL_ERROR_WANT_READ) {
      if (status != SSL_ERROR_ZERO_RETURN) problem_ = failure_of_session(session_);
      result.has_ended = true;
    }
  } while (!result.has_ended && result.size < to.size() && !wire_.in.empty());
  bytes = wire_.in;
  return result;
}

bool tls_session::has_plain() const { return SSL_pending(session_) > 0; }

bool tls_session::receive(std::string_view bytes, std::vector<char>& plain,
                          std::vector<char>& out) {
  do {
    // At most a record at a time, so that the zeros of `resize` stay in the CPU cache.
    const auto expected = bytes.size() + static_cast<std::size_t>(SSL_pending(session_));
    const auto size = plain.size();
    plain.resize(size + std::clamp<std::size_t>(expected, 1, SSL3_RT_MAX_PLAIN_LENGTH));
    const auto read = decrypt(bytes, std::span{plain}.subspan(size), out);
    plain.resize(size + read.size);
    if (read.has_ended) return false;
  } while (!bytes.empty() || has_plain());
  return true;
}

bool tls_session::send(std::string_view plain, std::vector<char>& out) {
  wire_.in = {};
  wire_.out = &out;
  constexpr std::size_t record_overhead = 64;
  if (out.empty())
    out.reserve(plain.size() + (plain.size() / SSL3_RT_MAX_PLAIN_LENGTH + 1) * record_overhead);
  forget_errors();
  std::size_t written = 0;
  return plain.empty() || SSL_write_ex(session_, plain.data(), plain.size(), &written) == 1;
}

bool tls_session::awaits_verdict() const {
  // A client knows signature algorithms of the server only from its request for a certificate.
  return SSL_version(session_) >= TLS1_3_VERSION
         && SSL_get_sigalgs(session_, -1, nullptr, nullptr, nullptr, nullptr, nullptr) > 0;
}

certificate_ptr tls_session::peer_certificate() const {
  return shared_certificate(SSL_get0_peer_certificate(session_));
}

certificate_ptr tls_session::own_certificate() const {
  return shared_certificate(SSL_get_certificate(session_));
}

bool tls_session::is_client_trusted_by(const ssl_ctx_st& other) const {
  auto* certificate = SSL_get0_peer_certificate(session_);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check{X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free};
  return certificate != nullptr && check
         && X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(&other), certificate,
                                SSL_get_peer_cert_chain(session_))
              == 1
         && X509_STORE_CTX_set_default(check.get(), "ssl_client") == 1
         && X509_verify_cert(check.get()) == 1;
}

} // namespace cafmq
