// The least that a replicated log must do: floor CERTIFICATE KEY LOG [REPLICA_PORT...]
//
// It prints its loopback port and serves one TLS connection. It appends each batch to LOG, passes
// it to the replicas, and responds with one byte when they have. A batch is its length, in four
// bytes of host order, and its messages. There are no checksums, indexes, users or syncs.
#include <arpa/inet.h>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <span>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

namespace {

constexpr std::size_t batch_bytes_max = std::size_t{1024} * 1024;

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "floor: cannot %s\n", what);
  std::exit(1);
}

sockaddr_in loopback(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  return address;
}

/// Both directions are buffered, so that a batch takes few system calls.
SSL* session_on(SSL_CTX* context, int socket) {
  const int on = 1;
  require(::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "use a socket");
  auto* session = SSL_new(context);
  auto* output = BIO_push(BIO_new(BIO_f_buffer()), BIO_new_socket(socket, BIO_NOCLOSE));
  BIO_set_write_buffer_size(output, batch_bytes_max);
  SSL_set_bio(session, BIO_new_socket(socket, BIO_CLOSE), output);
  SSL_set_read_ahead(session, 1);
  SSL_set_default_read_buffer_len(session, batch_bytes_max / 4);
  return session;
}

SSL* dial(SSL_CTX* context, int port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  auto address = loopback(port);
  require(::connect(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0,
          "reach a replica");
  auto* session = session_on(context, socket);
  require(SSL_connect(session) == 1, "start TLS with a replica");
  return session;
}

SSL* accept_one(SSL_CTX* context) {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  auto address = loopback(0);
  auto* name = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  require(::bind(listener, name, size) == 0 && ::listen(listener, 1) == 0
            && ::getsockname(listener, name, &size) == 0,
          "listen");
  std::printf("%d\n", ntohs(address.sin_port));
  std::fflush(stdout);
  auto* session = session_on(context, ::accept(listener, nullptr, nullptr));
  require(SSL_accept(session) == 1, "start TLS with the sender");
  return session;
}

bool receive(SSL* from, std::span<char> to) {
  for (std::size_t count = 0; !to.empty(); to = to.subspan(count))
    if (SSL_read_ex(from, to.data(), to.size(), &count) != 1) return false;
  return true;
}

void transmit(SSL* to, std::span<const char> bytes) {
  std::size_t count = 0;
  require(SSL_write_ex(to, bytes.data(), bytes.size(), &count) == 1
            && BIO_flush(SSL_get_wbio(to)) == 1,
          "send");
}

void serve(SSL* sender, int log, const std::vector<SSL*>& replicas) {
  std::uint32_t length = 0;
  std::vector<char> buffer(sizeof length + batch_bytes_max);
  while (receive(sender, {buffer.data(), sizeof length})) {
    std::memcpy(&length, buffer.data(), sizeof length);
    require(length <= batch_bytes_max, "take a batch of more than 1 MiB");
    const std::span batch{buffer.data(), sizeof length + length};
    require(receive(sender, batch.subspan(sizeof length)), "read a batch");
    for (auto* replica : replicas)
      transmit(replica, batch);
    require(::write(log, batch.data(), batch.size()) == std::ssize(batch), "append");
    for (auto* replica : replicas)
      require(receive(replica, batch.first(1)), "replicate");
    transmit(sender, batch.first(1));
  }
}

} // namespace

int main(int argc, char** argv) {
  require(argc >= 4, "start without CERTIFICATE KEY LOG");
  auto* context = SSL_CTX_new(TLS_method());
  require(SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") == 1
            && SSL_CTX_use_certificate_chain_file(context, argv[1]) == 1
            && SSL_CTX_use_PrivateKey_file(context, argv[2], SSL_FILETYPE_PEM) == 1,
          "load the certificate");
  const int log = ::open(argv[3], O_WRONLY | O_CREAT | O_EXCL, 0600);
  require(log >= 0, "create the log");
  std::vector<SSL*> replicas;
  for (int i = 4; i < argc; ++i)
    replicas.push_back(dial(context, std::stoi(argv[i])));
  serve(accept_one(context), log, replicas);
}
