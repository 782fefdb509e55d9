#include "actors/client/routing/name_server_choice_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/support/log.hpp"
#include "actors/support/sender_actor.hpp"
#include "messages/errors.hpp"
#include "messages/name_server.hpp"

namespace cafmq {

namespace {

/// Between two rounds over all name servers, and between two questions about readiness.
constexpr std::chrono::seconds pause{1};
/// How long a client that has found only name servers that are not ready looks for a better one.
constexpr std::chrono::milliseconds search_time{2'500};

} // namespace

name_server_choice::name_server_choice(caf::scheduled_actor* self, const client_config& config,
                                       connector_handle connector, std::size_t first, events on)
    : self_(self), addresses_(config.namesrv_addr), request_limit_(config.mq_client_api_timeout),
      connector_(std::move(connector)), on_(std::move(on)), index_(first) {}

const std::string& name_server_choice::address_at(std::size_t index) const {
  return addresses_[index % addresses_.size()];
}

void name_server_choice::dial() {
  if (server_ || is_dialing_ || now() < next_dial_) return;
  is_dialing_ = true;
  ++dials_made_;
  others_dialed_ = 0;
  dial_at(index_);
}

void name_server_choice::dial_at(std::size_t index) {
  next_other_dial_ = now() + pause;
  const auto is_open = [this, number = dials_made_] {
    return is_dialing_ && number == dials_made_;
  };
  connect(
    index,
    [=, this](const name_server_link& link, bool is_ready) {
      if (!is_open()) return;
      next_check_ = now();
      is_ready ? use(link, index) : pass_over(link, index);
    },
    [=, this](const caf::error& why) {
      log::debug("name-server-unreachable", sentence(why));
      if (!is_open()) return;
      note_refusal(why);
      if (index == index_)
        lose();
      else
        next_other_dial_ = now();
    });
}

void name_server_choice::connect(std::size_t index, const on_link& then,
                                 const on_error& otherwise) {
  const auto ask_status = [=, this](const name_server_link& link) {
    if (addresses_.size() < 2 || !link.is_native) return then(link, true);
    make_request(self_, link.handle, pause, get_name_server_status{})
      .then([=](const name_server_status& status) { then(link, status.obstacle.empty()); },
            [=](const caf::error&) { then(link, false); });
  };
  make_request(self_, connector_, caf::infinite, connect_name_server{address_at(index)})
    .then(ask_status, on_error{otherwise});
}

void name_server_choice::pass_over(const name_server_link& link, std::size_t index) {
  if (!spare_) spare_ = spare{link, index, now() + search_time};
  ++spare_->passed_over;
  if (use_spare()) return;
  is_dialing_ = false;
  index_ = index + 1;
  dial();
}

bool name_server_choice::use_spare() {
  if (!spare_ || (now() < spare_->due && spare_->passed_over + failures_ < addresses_.size()))
    return false;
  const auto chosen = *spare_;
  use(chosen.link, chosen.index);
  return true;
}

void name_server_choice::use(const name_server_link& link, std::size_t index) {
  is_dialing_ = false;
  spare_.reset();
  failures_ = 0;
  refusal_ = failed_handshake_ = {};
  deadlines_.clear();
  index_ = index;
  server_ = link.handle;
  linked_at_ = now();
  self_->monitor(server_);
  if (addresses_.size() < 2 || !link.is_native) next_check_ = time_point::max();
  log::debug("name-server-linked", "name server ", log::as{"address", address_at(index)},
             " is used");
  on_.linked();
  check_readiness();
}

/// The next name server is tried at once, and all of them again after a pause. Over the remoting
/// protocol, one that is not ready closes each connection.
void name_server_choice::lose() {
  is_dialing_ = false;
  if (server_) {
    self_->demonitor(server_.address());
    short_links_ = now() - linked_at_ < pause ? short_links_ + 1 : 0;
  }
  server_ = nullptr;
  deadlines_.clear();
  ++index_;
  ++failures_;
  if (use_spare()) return;
  if (have_all_failed() || short_links_ > addresses_.size()) {
    next_dial_ = now() + pause;
    short_links_ = 0;
  }
  if (have_all_failed()) on_.all_failed();
  dial();
}

bool name_server_choice::take_down(const caf::actor_addr& who) {
  if (!server_ || who != server_.address()) return false;
  lose();
  return true;
}

void name_server_choice::take_status(const name_server_status& notification) {
  const bool is_current = server_ && sender_address(self_) == server_.address();
  if (is_current && addresses_.size() > 1 && !notification.obstacle.empty()) try_another();
}

void name_server_choice::tick() {
  if (std::ranges::any_of(deadlines_, [this](const auto& one) { return one.second <= now(); }))
    lose();
  use_spare();
  dial();
  // Silent name servers, such as those of a lost site, must not use up the time of a request that
  // waits for any. So all are dialed within two pauses, however many there are.
  if (is_dialing_ && now() >= next_other_dial_)
    for (auto left = addresses_.size() / 2; left > 0 && others_dialed_ + 1 < addresses_.size();
         --left)
      dial_at(index_ + ++others_dialed_);
  check_readiness();
}

std::uint64_t name_server_choice::begin_request() {
  deadlines_[++requests_made_] = now() + request_limit_;
  return requests_made_;
}

/// It is also the heartbeat of the route subscription.
void name_server_choice::check_readiness() {
  if (!server_ || now() < next_check_) return;
  next_check_ = time_point::max();
  const auto take = [this, number = begin_request()](const name_server_status& status) {
    if (deadlines_.erase(number) == 0) return; // of a former name server
    next_check_ = now() + pause;
    if (!status.obstacle.empty()) try_another();
  };
  make_request(self_, server_, caf::infinite, get_name_server_status{})
    .then(take, [take](const caf::error&) { take({}); });
}

/// The current one stays until another is ready: it may be the only one that is left.
void name_server_choice::try_another() {
  if (std::exchange(is_trying_another_, true)) return;
  const auto others = addresses_.size() - 1;
  const auto index = index_ + 1 + others_tried_++ % others;
  const auto is_still_wanted = [this, from = index_] {
    is_trying_another_ = false;
    return server_ && index_ == from;
  };
  const auto go_on = [=, this] {
    if (others_tried_ % others != 0) try_another();
  };
  connect(
    index,
    [=, this](const name_server_link& link, bool is_ready) {
      if (!is_still_wanted()) return;
      if (!is_ready) return go_on();
      self_->demonitor(server_.address());
      server_->eq_impl(caf::make_message_id(), self_->ctrl(), self_->context(), subscribe_routes{});
      others_tried_ = 0;
      next_check_ = now() + pause;
      use(link, index);
    },
    [=](const caf::error&) {
      if (is_still_wanted()) go_on();
    });
}

bool name_server_choice::note_refusal(const caf::error& why) {
  if (code_of(why) == errc::no_permission) refusal_ = why;
  if (code_of(why) == errc::not_supported) failed_handshake_ = why;
  return code_of(why) == errc::no_permission;
}

caf::error name_server_choice::why_none(const char* advice) const {
  if (refusal_) return refusal_;
  if (failed_handshake_)
    return make_error(errc::no_name_server,
                      "no name server responds: " + sentence(failed_handshake_));
  std::string list;
  for (const auto& address : addresses_)
    list += (list.empty() ? "" : ";") + address;
  return make_error(errc::no_name_server, "no name server responds at " + list + advice);
}

} // namespace cafmq
