#include "runtime/net/link_scribe.hpp"

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/stream_impl.hpp>
#include <caf/make_counted.hpp>
#include <caf/policy/tcp.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <utility>
#include <vector>

#include "actors/support/expensive_checks.hpp"
#include "runtime/net/basp_scribe.hpp"
#include "runtime/net/link_transport.hpp"
#include "runtime/net/offloaded_scribe.hpp"
#include "runtime/net/retransmission_limit.hpp"
#include "runtime/net/tls_socket.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

namespace {

namespace network = caf::io::network;
using network::rw_state;

constexpr std::size_t large_turn_bytes = std::size_t{16} * 1024;

struct discarding_policy : caf::policy::tcp {
  static rw_state write_some(std::size_t& result, network::native_socket, const void*,
                             std::size_t size) {
    result = size;
    return rw_state::success;
  }
};

class link_stream : public network::stream {
public:
  link_stream(network::default_multiplexer& backend, network::native_socket socket, writing when)
      : stream(backend, socket),
        backlog_(when == writing::each_turn ? backlog_of(backend) : nullptr),
        budget_(when == writing::at_once ? client_budget_of(backend) : nullptr), when_(when) {
    policy_.is_direct = when == writing::at_once;
  }

  void handle_event(network::operation what) override {
    if (what == network::operation::read) return read_turn();
    const auto next_bytes = wr_buf().size();
    handle_event_impl(what, policy_);
    if (what != network::operation::write) return;
    if (when_ == writing::at_once) return release_buffers();
    if (policy_.unwritten == 0) policy_.unwritten = next_bytes; // CAF has swapped its buffers
    report_backlog(!policy_.is_early);
  }

  // CAF applies changes at the end of a turn, and drops two that cancel each other. Its `activate`
  // goes by whether the stream has a reader, which is then out of date.
  void resume_reading(network::stream_manager* manager) {
    activate(manager);
    backend().add(network::operation::read, fd(), this);
  }
  void pause_reading() {
    passivate();
    if (when_ == writing::at_once && (eventbf() & EPOLLIN) == 0)
      removed_from_loop(network::operation::read);
  }

  void set_read_policy(caf::io::receive_policy::config config) {
    read_bytes_ = config.second;
    configure_read(config);
  }

  link_transport& policy() { return policy_; }

  std::size_t bytes_being_written() const { return state_.writing ? flushed_bytes_ : 0; }

  /// Within a `flush` that writes at once.
  bool is_early() const { return policy_.is_early; }

  void flush(const manager_ptr& manager) {
    if (wr_buf().empty()) return; // CAF also flushes after each read
    auto* loop = when_ == writing::each_turn ? event_loop::current() : nullptr;
    if (loop != &backend() || wr_buf().size() >= gathered_bytes_max) return write_now(manager);
    if (std::exchange(is_write_due_, true)) return;
    loop->at_end_of_turn([this, manager] {
      is_write_due_ = false;
      if (!manager->detached()) write_now(manager);
    });
  }

  void write_now(const manager_ptr& manager) {
    if (wr_buf().empty()) return;
    owner_ = manager.get();
    flushed_bytes_ = wr_buf().size();
    if (!state_.writing) policy_.unwritten = flushed_bytes_;
    stream::flush(manager);
    report_backlog(false);
    if (!state_.writing || waits_for_loop()) return;
    policy_.is_early = true;
    handle_event(network::operation::write);
    policy_.is_early = false;
    // The loop never heard of it, and will not say that it is over.
    if (!state_.writing) removed_from_loop(network::operation::write);
  }

  /// CAF would keep the buffers until a write fails, and a busy loop polls only after many large
  /// responses. A write that is discarded swaps the buffer in use for one byte, which fails later.
  void abort() {
    ::shutdown(fd(), SHUT_RDWR);
    if (state_.writing) {
      ack_writes(false);
      wr_buf() = std::vector<char>(1);
      discarding_policy nowhere;
      handle_event_impl(network::operation::write, nowhere);
    }
    wr_buf() = std::vector<char>{};
  }

private:
  /// The loop reports a socket that is not read again in its next poll.
  void read_turn() {
    if (budget_ != nullptr && !budget_->may_read(last_round_)) return;
    policy_.begin_turn();
    if (when_ != writing::at_once) return handle_event_impl(network::operation::read, policy_);
    read_into_shared_buffer();
    if (budget_ != nullptr) return budget_->charge(policy_.turn_bytes());
    // The session takes a large read while that is in the CPU cache.
    if (auto* loop = event_loop::current(); loop && policy_.turn_bytes() >= large_turn_bytes)
      loop->run_ready_actors();
  }

  /// A client's handler takes all that was read, so the clients of a thread need only one buffer,
  /// which stays in the CPU cache.
  void read_into_shared_buffer() {
    thread_local std::vector<char> shared;
    shared.resize(read_bytes_);
    rd_buf() = std::exchange(shared, {});
    handle_event_impl(network::operation::read, policy_);
    shared = std::exchange(rd_buf(), {});
  }

  /// A node may have thousands of idle clients, and each has had a large response at some time.
  /// CAF swaps two buffers for each write, and shows only the unused one. So a write that is
  /// discarded brings out the other.
  void release_buffers() {
    constexpr std::size_t kept_bytes_max = 16'384;
    if (state_.writing || state_.shutting_down || !wr_buf().empty()
        || std::exchange(policy_.largest_write, 0) <= kept_bytes_max)
      return;
    const bool was_early = std::exchange(policy_.is_early, true);
    wr_buf() = std::vector<char>(1);
    stream::flush(owner_);
    discarding_policy nowhere;
    handle_event_impl(network::operation::write, nowhere);
    wr_buf() = std::vector<char>{};
    policy_.is_early = was_early;
  }

  void report_backlog(bool has_sent) {
    backlog_.report(fd(), policy_.unwritten + wr_buf().size(), has_sent);
  }

  /// The loop may hold an event for the writer, who must be there then.
  bool waits_for_loop() const { return (eventbf() & EPOLLOUT) != 0; }

  link_transport policy_;
  backlog_entry backlog_;
  client_read_budget* budget_; // null: it reads in every turn
  std::uint64_t last_round_ = 0;
  network::stream_manager* owner_ = nullptr;
  std::size_t read_bytes_ = 0;
  std::size_t flushed_bytes_ = 0;
  writing when_;
  bool is_write_due_ = false;
};

class link_scribe : public basp_scribe {
public:
  link_scribe(network::default_multiplexer& backend, network::native_socket socket, writing when)
      : basp_scribe(socket), stream_(backend, socket, when) {
    // RocketMQ's clients are too many to poll, and reconnect by themselves.
    const auto patience = tcp_patience(backend.system());
    if (!limit_retransmission_interval(socket, patience) && when != writing::at_once)
      pacer_.emplace(socket, patience);
  }

  link_transport& policy() { return stream_.policy(); }
  std::size_t bytes_being_written() { return stream_.bytes_being_written(); }
  void abort() { stream_.abort(); }

  void configure_read(caf::io::receive_policy::config config) override {
    stream_.set_read_policy(config);
    if (std::exchange(is_launched_, true)) return;
    start_silence_timeout();
    stream_.start(this);
  }
  void ack_writes(bool enable) override { stream_.ack_writes(enable); }
  std::vector<char>& wr_buf() override { return stream_.wr_buf(); }
  std::vector<char>& rd_buf() override { return stream_.rd_buf(); }
  void graceful_shutdown() override {
    stream_.write_now(this);
    stream_.graceful_shutdown();
    detach(&stream_.backend(), false);
  }
  void flush() override { stream_.flush(this); }
  std::string addr() const override {
    const auto found = network::remote_addr_of_fd(stream_.fd());
    return found ? *found : std::string{};
  }
  std::uint16_t port() const override {
    const auto found = network::remote_port_of_fd(stream_.fd());
    return found ? *found : std::uint16_t{0};
  }
  /// Not within `flush`: CAF would run the actor inside its own handler, which then goes on with a
  /// dangling current message.
  void data_transferred(caf::execution_unit* context, std::size_t written,
                        std::size_t remaining) override {
    if (!stream_.is_early()) scribe::data_transferred(context, written, remaining);
  }
  void add_to_loop() override { stream_.resume_reading(this); }
  void remove_from_loop() override { stream_.pause_reading(); }

private:
  bool is_launched_ = false;
  link_stream stream_;
  std::optional<retransmission_pacer> pacer_; // ends before the stream closes the socket
};

caf::intrusive_ptr<link_scribe> new_link_scribe(network::multiplexer& backend,
                                                network::native_socket socket, writing when) {
  network::keepalive(socket, true);
  network::tcp_nodelay(socket, true);
  return caf::make_counted<link_scribe>(dynamic_cast<network::default_multiplexer&>(backend),
                                        socket, when);
}

caf::io::scribe_ptr new_native_scribe(network::multiplexer& backend, network::native_socket socket,
                                      link_transport transport) {
  if (auto loop = acquire_link_loop(backend.system()))
    return make_offloaded_scribe(backend, std::move(loop), socket, std::move(transport));
  auto scribe = new_link_scribe(backend, socket, writing::each_turn);
  scribe->policy() = std::move(transport);
  return scribe;
}

} // namespace

caf::io::scribe_ptr make_link_scribe(network::multiplexer& backend, network::native_socket socket,
                                     writing when) {
  return new_link_scribe(backend, socket, when);
}

std::size_t bytes_being_written(caf::io::scribe& link) {
  CAFMQ_EXPENSIVE_ASSERT(dynamic_cast<link_scribe*>(&link) != nullptr);
  return static_cast<link_scribe&>(link).bytes_being_written();
}

std::size_t write_buffer_bytes(caf::io::scribe& link) {
  CAFMQ_EXPENSIVE_ASSERT(dynamic_cast<link_scribe*>(&link) != nullptr);
  return static_cast<link_scribe&>(link).policy().largest_write;
}

void abort_link(caf::io::scribe& link) {
  CAFMQ_EXPENSIVE_ASSERT(dynamic_cast<link_scribe*>(&link) != nullptr);
  static_cast<link_scribe&>(link).abort();
}

bool has_unread_bytes(caf::io::scribe& link) {
  CAFMQ_EXPENSIVE_ASSERT(dynamic_cast<link_scribe*>(&link) != nullptr);
  // A large read may have emptied a full receive buffer, which a blocked sender then refills.
  const auto& transport = static_cast<link_scribe&>(link).policy();
  int bytes = 0;
  return (!transport.is_drained() || transport.turn_bytes() >= large_turn_bytes)
         && ::ioctl(basp_scribe::socket_of(link.hdl()), FIONREAD, &bytes) == 0 && bytes > 0;
}

caf::io::scribe_ptr make_native_scribe(network::multiplexer& backend, network::native_socket socket,
                                       std::shared_ptr<std::string> refusal) {
  link_transport transport;
  transport.refusal = std::move(refusal);
  return new_native_scribe(backend, socket, std::move(transport));
}

caf::io::scribe_ptr make_native_scribe(network::multiplexer& backend, tls_socket& verified) {
  link_transport transport;
  transport.tls = std::make_unique<tls_transport>(verified.release_session());
  return new_native_scribe(backend, verified.release_socket(), std::move(transport));
}

caf::io::scribe_ptr make_tls_scribe(network::multiplexer& backend, tls_socket& verified) {
  auto scribe = new_link_scribe(backend, verified.release_socket(), writing::each_turn);
  scribe->policy().tls = std::make_unique<tls_transport>(verified.release_session());
  return scribe;
}

} // namespace cafmq
