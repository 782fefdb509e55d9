#pragma once

#include <caf/fwd.hpp>
#include <caf/io/connection_handle.hpp>
#include <caf/io/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/node_id.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

// CAF passes each message between nodes through one actor on the main loop, the BASP broker. Here
// that actor keeps the handshakes, routes and monitors, and the messages of actors bypass it. The
// bytes on the wire are the same.

namespace cafmq {

class bypassed_basp_broker;

/// Call it before the middleman starts, which would spawn CAF's own.
void spawn_bypassed_basp_broker(caf::io::middleman& host);

/// For an actor of a directly connected node.
struct remote_message {
  caf::node_id node;
  caf::actor_id receiver = 0;
  caf::mailbox_element_ptr element;

  /// Appends its BASP frame.
  void serialize(caf::execution_unit& context, std::vector<char>& frames) const;
};

/// The bypass of one connection. The main loop opens and closes it.
class basp_link {
public:
  using time_point = std::chrono::steady_clock::time_point;
  /// Any thread calls it. It must keep the messages in order with what the BASP broker writes.
  using output = std::function<void(remote_message)>;

  /// Null: `owner` is another broker actor than that of `spawn_bypassed_basp_broker`.
  static std::shared_ptr<basp_link> open(caf::io::abstract_broker* owner,
                                         caf::io::connection_handle connection, output send);

  basp_link(bypassed_basp_broker* broker, caf::io::connection_handle connection, output send);

  /// Waits for a running `dispatch`. Later ones deliver nothing.
  void close();

  void send(remote_message message) const { send_(std::move(message)); }

  /// Removes whole frames from the start of `received`. It delivers the messages before the first
  /// frame that needs the BASP broker, and returns the input for that broker. To keep the order,
  /// the next call must wait until the broker has consumed that input.
  std::vector<char> dispatch(std::string& received, time_point now);

private:
  std::size_t deliver_leading(std::span<const char> frames);

  const caf::io::connection_handle connection_;
  const output send_;

  std::mutex mutex_;               // guards what follows
  bypassed_basp_broker* broker_;   // null: closed
  std::size_t bypassed_bytes_ = 0; // since `last_broker_input_`
  time_point last_broker_input_;
};

} // namespace cafmq
