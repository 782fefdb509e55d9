#include "runtime/testing/scenario/traffic/traffic_reader.hpp"

#include <utility>

#include "runtime/net/shared_port.hpp"

namespace cafmq::scenario {

void traffic_reader::read(const captured_bytes& what, const tls_secrets& secrets) {
  auto& one = connections_
                .try_emplace(what.connection,
                             connection{{calls_, brokers_by_port_, std::string{what.program}}})
                .first->second;
  one.log.now = what.at;
  if (const auto known = brokers_by_node_.find(what.node);
      known != brokers_by_node_.end() && one.log.broker.empty())
    one.log.broker = known->second;
  if (what.what == captured_bytes::kind::disconnected) {
    if (one.log.has_sends) one.log.add({.what = client_call::kind::disconnected});
    return;
  }
  const bool is_from_program = what.what == captured_bytes::kind::from_program;
  if (one.is_unreadable || what.bytes.empty() || (!one.has_begun && !is_from_program)) return;
  auto bytes = what.bytes;
  if (!std::exchange(one.has_begun, true)) {
    one.log.add({.what = client_call::kind::connected});
    begin(one, bytes);
  }
  const auto* why = read(one, is_from_program, bytes, secrets);
  one.is_unreadable = why != nullptr;
  if (why != nullptr && problem_.empty())
    problem_ = "a connection of " + one.log.program + " cannot be " + why;
}

void traffic_reader::begin(connection& of, std::string_view& bytes) {
  const auto link = link_mark::read(bytes.front()).kind;
  if (link == link_kind::secure || bytes.front() == tls_reader::first_byte) of.tls.emplace();
  if (link == link_kind::none) return;
  of.protocol = make_native_reader(of.log);
  bytes.remove_prefix(1);
}

/// Null: all is well.
const char* traffic_reader::read(connection& of, bool is_from_program, std::string_view bytes,
                                 const tls_secrets& secrets) {
  // The first requests may have waited for their key, which is known once the node responds.
  if (of.tls && !is_from_program)
    if (const auto* why = read(of, true, {}, secrets)) return why;
  auto& unread = of.unread[is_from_program ? 1 : 0];
  if (!of.tls)
    unread += bytes;
  else if (const auto plain = of.tls->read(is_from_program, bytes, secrets))
    unread += *plain;
  else
    return "decrypted; it needs TLS 1.3, or ECDHE with AES-GCM or ChaCha20-Poly1305";
  if (unread.empty() || (!of.protocol && !is_from_program)) return nullptr;
  if (!of.protocol)
    of.protocol = unread.front() == 'P' ? make_grpc_reader(of.log) : make_remoting_reader(of.log);
  std::string_view rest = unread;
  if (!of.protocol->read(is_from_program, rest)) return "decoded";
  unread.erase(0, unread.size() - rest.size());
  return nullptr;
}

} // namespace cafmq::scenario
