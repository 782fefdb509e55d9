#include <algorithm>
#include <malloc.h>
#include <sys/resource.h>
#include <utility>

#include "runtime/net/file_limit.hpp"
#include "runtime/net/tls_session.hpp"
#include "runtime/system/resource_limits.hpp"

namespace cafmq {

namespace {

/// glibc keeps freed blocks of up to 32 MiB for the thread that has allocated them, so each thread
/// could keep a whole budget. Returning them costs page faults for each large message.
void return_large_blocks() {
#ifdef __GLIBC__
  ::mallopt(M_MMAP_THRESHOLD, 1024 * 1024);
  ::mallopt(M_TRIM_THRESHOLD, 4 * 1024 * 1024);
#endif
}

std::shared_ptr<gateway::memory_budget> client_memory_of(const node_config& config) {
  using gateway::memory_budget;
  auto usable = static_cast<rlim_t>(usable_memory_bytes());
  if (rlimit data{}; ::getrlimit(RLIMIT_DATA, &data) == 0) usable = std::min(usable, data.rlim_cur);
  const auto memory = static_cast<std::int64_t>(usable);
  if (memory <= std::int64_t{1} << 30) return_large_blocks();
  const auto bytes = config.client_memory_bytes > 0
                       ? static_cast<std::size_t>(config.client_memory_bytes)
                       : memory_budget::default_bytes(memory);
  return std::make_shared<memory_budget>(
    bytes, std::min(memory_budget::connections_for(bytes, memory), client_connections_by_files()));
}

} // namespace

caf::expected<std::shared_ptr<tls_terms>> tls_terms::make(const node_config& config) {
  auto terms = std::make_shared<tls_terms>();
  terms->mode_ = config.tls_server_mode;
  terms->verifies_clients_ = !config.tls_server_trust_cert_path.empty();
  terms->policy_ = peer_policy{config};
  terms->client_memory_ = client_memory_of(config);
  terms->send_timeout_ = config.send_timeout;
  if (terms->may_encrypt() && (!config.tls_server_cert_path.empty() || terms->verifies_clients_)) {
    // Files that serve both purposes are replaced for both or for none.
    const auto& native = config.cluster_tls;
    const bool is_shared =
      native.mode != cluster_tls_mode::off && native.cert_path == config.tls_server_cert_path;
    auto made = tls_context::make(
      {tls_use::server,
       {"node.tlsServerCertPath", config.tls_server_cert_path},
       {"node.tlsServerKeyPath", config.tls_server_key_path},
       {"node.tlsServerTrustCertPath", config.tls_server_trust_cert_path},
       native.node_names,
       {"node.clusterTlsTrustCertPath", is_shared ? native.trust_cert_path : ""}});
    if (!made) return made.error();
    terms->configured_ = std::move(*made);
  }
  if (const auto& cluster = config.cluster_tls; cluster.mode != cluster_tls_mode::off) {
    auto made = tls_context::make({tls_use::node,
                                   {"node.clusterTlsCertPath", cluster.cert_path},
                                   {"node.clusterTlsKeyPath", cluster.key_path},
                                   {"node.clusterTlsTrustCertPath", cluster.trust_cert_path},
                                   cluster.node_names});
    if (!made) return made.error();
    terms->cluster_ = std::move(*made);
  }
  return terms;
}

std::shared_ptr<ssl_ctx_st> tls_terms::identity() {
  if (configured_) return configured_->current();
  std::call_once(generation_, [this] {
    if (const auto made = tls_context::make({})) generated_ = (*made)->current();
  });
  return generated_;
}

std::int64_t tls_terms::certificate_ends() const {
  const auto one = configured_ ? configured_->certificate_ends() : 0;
  const auto other = cluster_ ? cluster_->certificate_ends() : 0;
  return one == 0 || other == 0 ? one + other : std::min(one, other);
}

bool tls_terms::reload() {
  const bool is_well = !configured_ || configured_->reload();
  return (!cluster_ || cluster_->reload()) && is_well;
}

} // namespace cafmq
