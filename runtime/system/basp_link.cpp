#include "runtime/system/basp_link.hpp"

#include <atomic>
#include <caf/binary_deserializer.hpp>
#include <caf/forwarding_actor_proxy.hpp>
#include <caf/io/basp/remote_message_handler.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/make_actor.hpp>
#include <caf/scoped_execution_unit.hpp>
#include <optional>
#include <unordered_map>
#include <utility>

#include "messages/message.hpp"

namespace cafmq {

namespace bypass {

namespace basp = caf::io::basp;

/// The open links. Proxies use it from any thread, also after the BASP broker has exited.
class link_table {
public:
  using by_connection = std::unordered_map<caf::io::connection_handle, std::shared_ptr<basp_link>>;

  explicit link_table(const basp::routing_table& routes) : routes_(routes) {}

  void add(caf::io::connection_handle connection, std::shared_ptr<basp_link> link) {
    const std::lock_guard lock{mutex_};
    links_.emplace(connection, std::move(link));
  }
  void remove(caf::io::connection_handle connection) {
    const std::lock_guard lock{mutex_};
    links_.erase(connection);
  }
  by_connection take_all() {
    const std::lock_guard lock{mutex_};
    return std::exchange(links_, {});
  }

  /// The one that BASP has selected for `node`; null: none.
  std::shared_ptr<basp_link> find(const caf::node_id& node) {
    const std::lock_guard lock{mutex_};
    if (links_.empty()) return nullptr;
    const auto connection = routes_.lookup_direct(node);
    const auto found = connection ? links_.find(*connection) : links_.end();
    return found == links_.end() ? nullptr : found->second;
  }

private:
  std::mutex mutex_;
  const basp::routing_table& routes_; // valid while there are links
  by_connection links_;
};

namespace {

/// After so much bypassed input, the BASP broker gets a heartbeat in the peer's name. So it does
/// not take the peer for silent, and the link cannot fill the mailboxes of a busy main loop.
constexpr std::size_t bypassed_bytes_max = std::size_t{1024} * 1024;
constexpr std::chrono::milliseconds bypassed_time_max{100};

/// The node whose message this thread deserializes.
thread_local caf::node_id sending_node;

class link_proxy : public caf::forwarding_actor_proxy {
public:
  link_proxy(caf::actor_config& config, caf::actor broker, std::shared_ptr<link_table> links)
      : forwarding_actor_proxy(config, std::move(broker)), links_(std::move(links)) {}

  using abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* context) override {
    const auto link = links_->find(node());
    // A killed proxy must not reach its actor over a later connection.
    if (!link || is_killed_) return forwarding_actor_proxy::enqueue(std::move(element), context);
    if (const auto& content = element->content(); content.match_elements<caf::exit_msg>())
      unlink_from(content.get_as<caf::exit_msg>(0).source);
    link->send({node(), id(), std::move(element)});
  }

  void kill_proxy(caf::execution_unit* context, caf::error reason) override {
    is_killed_ = true;
    forwarding_actor_proxy::kill_proxy(context, std::move(reason));
  }

private:
  std::shared_ptr<link_table> links_;
  std::atomic<bool> is_killed_{false};
};

// NOLINTBEGIN(readability-identifier-naming): CAF's template requires these names
struct received_message : basp::remote_message_handler<received_message> {
  basp::message_queue* queue_ = nullptr;
  caf::proxy_registry* proxies_ = nullptr;
  caf::actor_system* system_ = nullptr;
  caf::node_id last_hop_;
  basp::header hdr_{};
  caf::span<const caf::byte> payload_;
  std::uint64_t msg_id_ = 0;
};
// NOLINTEND(readability-identifier-naming)

struct frame {
  basp::header header{};
  std::size_t bytes = 0;
  bool is_direct_message = false;
};

/// nullopt: it is incomplete. An invalid header takes all bytes: BASP closes the connection.
std::optional<frame> first_frame(std::span<const char> bytes) {
  if (bytes.size() < basp::header_size) return std::nullopt;
  basp::header header{};
  caf::binary_deserializer source{nullptr, bytes.data(), basp::header_size};
  if (source(header) || !basp::valid(header)) return frame{header, bytes.size(), false};
  const auto size = basp::header_size + header.payload_len;
  if (size > bytes.size()) return std::nullopt;
  return frame{header, size, header.operation == basp::message_type::direct_message};
}

std::size_t end_of_whole_frames(std::span<const char> bytes, std::size_t position) {
  while (const auto next = first_frame(bytes.subspan(position)))
    position += next->bytes;
  return position;
}

} // namespace

} // namespace bypass

class bypassed_basp_broker : public caf::io::basp_broker {
public:
  using basp_broker::basp_broker;

  void on_exit() override {
    for (const auto& [connection, link] : links->take_all())
      link->close();
    basp_broker::on_exit();
  }

  void set_last_hop(caf::node_id* hop) override { bypass::sending_node = *hop; }

  /// The rest of the handshake must be written before the dialer can send.
  void finalize_handshake(const caf::node_id& peer, caf::actor_id published,
                          std::set<std::string>& interface) override {
    flush(this_context->hdl);
    bypass::sending_node = peer;
    basp_broker::finalize_handshake(peer, published, interface);
  }

  /// The link loops call it, too.
  caf::strong_actor_ptr make_proxy(caf::node_id owner, caf::actor_id remote) override {
    if (!owner || remote == caf::invalid_actor_id) return nullptr;
    const auto self = caf::actor_cast<caf::actor>(ctrl());
    // As in CAF, an actor of a third node is reached through the node that has named it.
    if (const auto& hop = bypass::sending_node;
        hop && hop != owner && instance.tbl().add_indirect(hop, owner))
      system().middleman().backend().post([this, self, owner] {
        if (!getf(is_terminated_flag)) learned_new_node_indirectly(owner);
      });
    caf::actor_config defaults;
    return caf::make_actor<bypass::link_proxy, caf::strong_actor_ptr>(remote, owner, &system(),
                                                                      defaults, self, links);
  }

  const std::shared_ptr<bypass::link_table> links =
    std::make_shared<bypass::link_table>(instance.tbl());
};

void spawn_bypassed_basp_broker(caf::io::middleman& host) {
  host.named_broker<bypassed_basp_broker>(caf::atom("BASP"));
}

void remote_message::serialize(caf::execution_unit& context, std::vector<char>& frames) const {
  using bypass::basp::message_type;
  auto& system = context.system();
  const auto& sender = element->sender;
  const bool is_relayed = sender && sender->node() != system.node();
  // For the response. The look-up spares the other loops an exclusive spin lock.
  if (sender && !is_relayed && !system.registry().get(sender->id()))
    system.registry().put(sender->id(), sender);
  bypass::basp::header header{};
  header.operation = is_relayed ? message_type::routed_message : message_type::direct_message;
  header.operation_data = element->mid.integer_value();
  header.source_actor = sender ? sender->id() : caf::invalid_actor_id;
  header.dest_actor = receiver;
  auto payload = caf::make_callback([&](caf::serializer& sink) -> caf::error {
    if (auto problem =
          is_relayed ? sink(sender->node(), node, element->stages) : sink(element->stages))
      return problem;
    return caf::message::save(sink, std::as_const(*element).content());
  });
  bypass::basp::instance::write(&context, frames, header, &payload);
}

std::shared_ptr<basp_link> basp_link::open(caf::io::abstract_broker* owner,
                                           caf::io::connection_handle connection, output send) {
  auto* broker = dynamic_cast<bypassed_basp_broker*>(owner);
  if (broker == nullptr) return nullptr;
  auto link = std::make_shared<basp_link>(broker, connection, std::move(send));
  broker->links->add(connection, link);
  return link;
}

basp_link::basp_link(bypassed_basp_broker* broker, caf::io::connection_handle connection,
                     output send)
    : connection_(connection), send_(std::move(send)), broker_(broker) {}

void basp_link::close() {
  const std::lock_guard lock{mutex_};
  if (auto* broker = std::exchange(broker_, nullptr)) broker->links->remove(connection_);
}

std::vector<char> basp_link::dispatch(std::string& received, time_point now) {
  const std::lock_guard lock{mutex_};
  const auto delivered = deliver_leading(received);
  const auto end = bypass::end_of_whole_frames(received, delivered);
  std::vector<char> for_broker{received.data() + delivered, received.data() + end};
  received.erase(0, end);
  bypassed_bytes_ += delivered;
  if (for_broker.empty() && delivered > 0
      && (bypassed_bytes_ >= bypass::bypassed_bytes_max
          || now - last_broker_input_ >= bypass::bypassed_time_max))
    broker_->instance.write_heartbeat(nullptr, for_broker);
  if (!for_broker.empty()) {
    bypassed_bytes_ = 0;
    last_broker_input_ = now;
  }
  return for_broker;
}

/// Returns the size of the delivered frames.
std::size_t basp_link::deliver_leading(std::span<const char> frames) {
  if (broker_ == nullptr) return 0;
  bypass::received_message message;
  message.last_hop_ = broker_->instance.tbl().lookup_direct(connection_);
  if (!message.last_hop_) return 0; // before the handshake
  bypass::basp::message_queue order;
  message.queue_ = &order;
  message.proxies_ = &broker_->proxies();
  message.system_ = &broker_->system();
  caf::scoped_execution_unit context{message.system_};
  context.proxy_registry_ptr(message.proxies_);
  for (std::size_t position = 0;;) {
    const auto next = bypass::first_frame(frames.subspan(position));
    if (!next || !next->is_direct_message) return position;
    message.hdr_ = next->header;
    message.payload_ = caf::as_bytes(
      caf::make_span(&frames[position + bypass::basp::header_size], next->header.payload_len));
    message.msg_id_ = order.new_id();
    message.handle_remote_message(&context);
    position += next->bytes;
  }
}

} // namespace cafmq
