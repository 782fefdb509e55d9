#pragma once

#include <cassert>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/support/request_actor.hpp"
#include "config/client_config.hpp"
#include "messages/client.hpp"
#include "messages/connector.hpp"
#include "messages/reachability.hpp"

namespace cafmq {

/// The one name server that a client uses. It turns to the next when that one exits, leaves a
/// request unanswered, or is not ready.
///
/// It lives in the state of the client actor, which passes on its ticks and down messages.
class name_server_choice {
public:
  struct events {
    std::function<void()> linked;
    std::function<void()> all_failed;
  };

  name_server_choice(caf::scheduled_actor* self, const client_config& config,
                     connector_handle connector, std::size_t first, events on);

  /// Null: none is connected.
  const name_server_handle& current() const { return server_; }
  /// Does nothing while one is connected or being dialed.
  void dial();
  void tick();
  /// False: it is not the current name server.
  bool take_down(const caf::actor_addr& who);
  /// A name server has said that it has ceased, or begun, to be ready.
  void take_status(const name_server_status& notification);

  bool have_all_failed() const { return failures_ >= addresses_.size(); }
  /// True: `why` refuses this client, and is remembered until a name server serves it.
  bool note_refusal(const caf::error& why);
  bool is_refused() const { return static_cast<bool>(refusal_); }
  caf::error why_none(const char* advice) const;

  /// Has a deadline of its own, because a dead node never responds. Pre: `current`.
  template <class Reply, class Request, class Then, class Else>
  void ask(const Request& request, Then then, Else otherwise) {
    assert(server_);
    const auto number = begin_request();
    make_request(self_, server_, caf::infinite, request)
      .then(
        [=, this](const Reply& reply) mutable {
          deadlines_.erase(number);
          refusal_ = {};
          then(reply);
        },
        [=, this](const caf::error& why) mutable {
          deadlines_.erase(number);
          otherwise(why);
        });
  }

private:
  using time_point = std::chrono::steady_clock::time_point;
  using on_link = std::function<void(const name_server_link&, bool is_ready)>;
  using on_error = std::function<void(const caf::error&)>;

  /// The first name server of a search that is not ready. It is used if no other one is.
  struct spare {
    name_server_link link;
    std::size_t index = 0;
    time_point due{};
    std::size_t passed_over = 0;
  };

  time_point now() const { return self_->clock().now(); }
  const std::string& address_at(std::size_t index) const;
  std::uint64_t begin_request();
  void dial_at(std::size_t index);
  void connect(std::size_t index, const on_link& then, const on_error& otherwise);
  void pass_over(const name_server_link& link, std::size_t index);
  bool use_spare();
  void use(const name_server_link& link, std::size_t index);
  void lose();
  void check_readiness();
  void try_another();

  caf::scheduled_actor* self_;
  std::vector<std::string> addresses_;
  std::chrono::milliseconds request_limit_;
  connector_handle connector_;
  events on_;

  std::size_t index_;
  name_server_handle server_;
  std::optional<spare> spare_;
  time_point linked_at_{};
  bool is_dialing_ = false;
  std::uint64_t dials_made_ = 0;
  std::size_t others_dialed_ = 0; // beside the one at `index_`, while that is silent
  time_point next_other_dial_{};
  std::size_t failures_ = 0;    // in a row
  std::size_t short_links_ = 0; // likewise
  time_point next_dial_{};
  caf::error refusal_;
  caf::error failed_handshake_;                   ///< the last one since a name server was linked
  std::map<std::uint64_t, time_point> deadlines_; // of the requests to `server_`, by number
  std::uint64_t requests_made_ = 0;

  time_point next_check_ = time_point::max();
  bool is_trying_another_ = false;
  std::size_t others_tried_ = 0;
};

} // namespace cafmq
