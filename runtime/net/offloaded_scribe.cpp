#include "runtime/net/offloaded_scribe.hpp"

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/event_handler.hpp>
#include <caf/make_counted.hpp>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "messages/append_bytes.hpp"
#include "messages/send_result.hpp"
#include "runtime/net/basp_scribe.hpp"
#include "runtime/net/retransmission_limit.hpp"
#include "runtime/system/basp_link.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

namespace {

namespace network = caf::io::network;
using network::operation;

/// The socket's side. Public functions are called on the main loop, private ones on the I/O loop.
class offloaded_socket : public network::event_handler,
                         public std::enable_shared_from_this<offloaded_socket> {
public:
  using output = std::variant<std::vector<char>, remote_message>;

  offloaded_socket(network::multiplexer& main, std::shared_ptr<network::multiplexer> io, int socket,
                   link_transport transport)
      : event_handler(dynamic_cast<network::default_multiplexer&>(*io), socket), io_(std::move(io)),
        main_(main), transport_(std::move(transport)), backlog_(backlog_of(main)) {}

  /// `on_input` is called on the main loop when `take` has news, until `graceful_shutdown`.
  /// Without `link`, all input goes there.
  void start(std::function<void()> on_input, std::shared_ptr<basp_link> link) {
    link_ = std::move(link);
    on_input_ = std::move(on_input);
    post(&offloaded_socket::resume_reading);
  }

  /// Replaces `bytes` with what has arrived. False: nothing will follow.
  bool take(std::vector<char>& bytes) {
    bytes.clear();
    const std::lock_guard lock{mutex_};
    bytes.swap(inbound_);
    return !has_ended_;
  }

  /// All that was taken is consumed, so later messages cannot overtake it.
  void confirm_input() {
    const std::lock_guard lock{mutex_};
    if (!inbound_.empty()) return;
    awaits_main_loop_ = false;
    if (std::exchange(has_held_input_, false)) post(&offloaded_socket::resume_reading);
  }

  /// Any thread may call it.
  void send(output next) {
    {
      const std::lock_guard lock{mutex_};
      if (has_ended_) return;
      queued_.push_back(std::move(next));
      if (queued_.size() > 1) return;
    }
    post(&offloaded_socket::send_queued);
  }

  /// What was sent is still written.
  void graceful_shutdown() override {
    on_input_ = nullptr;
    if (link_) link_->close();
    post(&offloaded_socket::drain);
  }

private:
  /// Beyond it, the socket is not read until the main loop has caught up.
  static constexpr std::size_t inbound_bytes_max = std::size_t{1024} * 1024;

  void post(void (offloaded_socket::*step)()) {
    backend().post([self = shared_from_this(), step] {
      if (self->has_ended_) return;
      self->self_ = self;
      (*self.*step)();
    });
  }

  void notify() {
    main_.post([self = shared_from_this()] {
      if (const auto on_input = self->on_input_) on_input();
    });
  }

  void handle_event(operation what) override {
    if (has_ended_) return;
    if (what == operation::read) return read();
    if (what == operation::write) return write();
    end();
  }
  void removed_from_loop(operation) override {}

  void resume_reading() {
    if (is_draining_) return;
    activate();
    dispatch();
  }

  void read() {
    constexpr std::size_t piece_bytes = std::size_t{64} * 1024;
    transport_.begin_turn();
    auto outcome = network::rw_state::success;
    for (std::size_t size = 1; size > 0 && outcome != network::rw_state::failure;) {
      const auto known = received_.size();
      received_.resize_and_overwrite(known + piece_bytes, [&](char* bytes, std::size_t) {
        outcome = transport_.read_some(size, fd(), bytes + known, piece_bytes);
        return known + size;
      });
    }
    outcome == network::rw_state::failure ? end() : dispatch();
  }

  void dispatch() {
    if (received_.empty()) return;
    std::unique_lock lock{mutex_};
    if (awaits_main_loop_) {
      has_held_input_ = true;
      if (received_.size() >= inbound_bytes_max) passivate();
      return;
    }
    lock.unlock();
    auto rest = link_ ? link_->dispatch(received_, std::chrono::steady_clock::now())
                      : std::vector<char>{received_.begin(), received_.end()};
    if (!link_) received_.clear();
    if (rest.empty()) return;
    lock.lock();
    inbound_ = std::move(rest);
    awaits_main_loop_ = true;
    lock.unlock();
    notify();
  }

  /// Also while the socket is full: the backlog counts only what is serialized.
  void serialize_queued() {
    {
      const std::lock_guard lock{mutex_};
      taken_.swap(queued_);
    }
    for (const auto& one : taken_)
      if (const auto* bytes = std::get_if<std::vector<char>>(&one))
        append_bytes(outbound_, *bytes);
      else
        std::get<remote_message>(one).serialize(backend(), outbound_);
    backlog_.report(fd(), unwritten_ + outbound_.size(), false);
    taken_.clear();
  }

  void send_queued() {
    serialize_queued();
    if (is_writing_) return;
    if (outbound_.size() >= gathered_bytes_max) return write();
    if (std::exchange(is_write_due_, true)) return;
    event_loop::current()->at_end_of_turn([self = shared_from_this()] {
      self->is_write_due_ = false;
      if (!self->has_ended_ && !self->is_writing_) self->write();
    });
  }

  void write() {
    if (unwritten_ == 0) {
      current_.clear();
      current_.swap(outbound_);
      unwritten_ = current_.size();
    }
    std::size_t size = 0;
    if (unwritten_ > 0
        && transport_.write_some(size, fd(), &current_[current_.size() - unwritten_], unwritten_)
             == network::rw_state::failure)
      return end();
    unwritten_ -= size;
    backlog_.report(fd(), unwritten_ + outbound_.size(), true);
    is_writing_ = unwritten_ > 0 || !outbound_.empty();
    if (is_writing_) return backend().add(operation::write, fd(), this);
    backend().del(operation::write, fd(), this);
    if (is_draining_) end();
  }

  void drain() {
    is_draining_ = true;
    passivate();
    serialize_queued();
    write();
  }

  void end() {
    {
      const std::lock_guard lock{mutex_};
      has_ended_ = true;
      append_bytes(inbound_, received_);
      taken_.swap(queued_);
    }
    taken_.clear();
    ::shutdown(fd(), SHUT_WR);
    passivate();
    backend().del(operation::write, fd(), this);
    notify();
    // The loop refers to this object until it has applied the two removals.
    backend().post([self = std::move(self_)] { self->backend().handle_internal_events(); });
  }

  std::shared_ptr<network::multiplexer> io_; // counts this link
  network::multiplexer& main_;
  std::function<void()> on_input_; // of the main loop
  std::shared_ptr<basp_link> link_;

  link_transport transport_; // of the I/O loop, like the rest of this block
  backlog_entry backlog_;
  std::shared_ptr<offloaded_socket> self_;
  std::string received_;      // it can grow without being zeroed
  std::vector<output> taken_; // from `queued_`
  std::vector<char> outbound_;
  std::vector<char> current_;
  std::size_t unwritten_ = 0; // at the end of `current_`
  bool is_write_due_ = false; // at the end of this turn
  bool is_writing_ = false;
  bool is_draining_ = false;

  std::mutex mutex_; // guards what follows; only the I/O loop changes the last
  std::vector<char> inbound_;
  std::vector<output> queued_;
  bool awaits_main_loop_ = false;
  bool has_held_input_ = false;
  bool has_ended_ = false;
};

class offloaded_scribe : public basp_scribe {
public:
  offloaded_scribe(network::multiplexer& main, std::shared_ptr<offloaded_socket> socket)
      : basp_scribe(socket->fd()), main_(main), socket_(std::move(socket)) {
    const auto patience = tcp_patience(main.system());
    if (!limit_retransmission_interval(socket_->fd(), patience))
      pacer_.emplace(socket_->fd(), patience);
  }

  void configure_read(caf::io::receive_policy::config config) override {
    wanted_ = config;
    if (std::exchange(is_launched_, true)) return;
    start_silence_timeout();
    const auto send = [weak = std::weak_ptr{socket_}](remote_message next) {
      if (const auto socket = weak.lock()) socket->send(std::move(next));
    };
    socket_->start(delivery(), basp_link::open(parent(), hdl(), send));
  }
  void ack_writes(bool) override {}
  std::vector<char>& wr_buf() override { return unflushed_; }
  std::vector<char>& rd_buf() override { return message_; }
  void flush() override {
    if (!unflushed_.empty()) socket_->send(std::exchange(unflushed_, {}));
  }
  void graceful_shutdown() override { close(false); }
  std::string addr() const override {
    const auto found = network::remote_addr_of_fd(socket_->fd());
    return found ? *found : std::string{};
  }
  std::uint16_t port() const override {
    const auto found = network::remote_port_of_fd(socket_->fd());
    return found ? *found : std::uint16_t{0};
  }
  void add_to_loop() override {
    if (std::exchange(is_paused_, false)) main_.post(delivery());
  }
  void remove_from_loop() override { is_paused_ = true; }

private:
  std::function<void()> delivery() {
    return [self = caf::intrusive_ptr<offloaded_scribe>{this}] { self->deliver(); };
  }

  void deliver() {
    if (!pass_on()) return;
    const bool is_open = socket_->take(input_);
    position_ = 0;
    if (!pass_on()) return;
    is_open ? socket_->confirm_input() : close(true);
  }

  /// False: the broker actor takes no more.
  bool pass_on() {
    while (!is_paused_ && position_ < input_.size()) {
      const auto size = std::min(wanted_.second - message_.size(), input_.size() - position_);
      message_.insert(message_.end(), input_.data() + position_, input_.data() + position_ + size);
      position_ += size;
      if (message_.size() < wanted_.second
          && wanted_.first != caf::io::receive_policy_flag::at_most)
        break;
      if (!consume(&main_, message_.data(), message_.size())) is_paused_ = true;
      message_.clear();
    }
    return !is_paused_;
  }

  void close(bool has_failed) {
    const caf::intrusive_ptr<offloaded_scribe> guard{this};
    flush();
    socket_->graceful_shutdown();
    detach(&main_, has_failed);
  }

  network::multiplexer& main_;
  std::shared_ptr<offloaded_socket> socket_;
  std::optional<retransmission_pacer> pacer_; // ends before the socket is closed
  caf::io::receive_policy::config wanted_;
  std::vector<char> input_;
  std::size_t position_ = 0; // in `input_`
  std::vector<char> message_;
  std::vector<char> unflushed_;
  bool is_launched_ = false;
  bool is_paused_ = false;
};

} // namespace

caf::io::scribe_ptr make_offloaded_scribe(network::multiplexer& main,
                                          std::shared_ptr<network::multiplexer> io, int socket,
                                          link_transport transport) {
  network::keepalive(socket, true);
  return caf::make_counted<offloaded_scribe>(
    main, std::make_shared<offloaded_socket>(main, std::move(io), socket, std::move(transport)));
}

} // namespace cafmq
