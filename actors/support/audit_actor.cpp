#include "actors/support/audit_actor.hpp"

#include <caf/actor_registry.hpp>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <mutex>

#include "actors/support/log.hpp"
#include "messages/errors.hpp"

namespace cafmq::audit {

namespace {

/// Room for a change of many settings or policies.
constexpr std::size_t action_bytes_max = std::size_t{16} * 1024;

std::mutex refusals_mutex;
refusal_limit refusals;

std::string address_of(const origin& from) {
  if (from.host.empty()) return "an unknown address";
  const bool is_ipv6 = from.host.find(':') != std::string::npos;
  return (is_ipv6 ? "[" + from.host + "]" : from.host) + ":" + std::to_string(from.port);
}

std::string user_of(const origin& from) {
  return from.user.empty() ? "(anonymous)" : bounded(from.user);
}

constexpr const char* native_user = "(native protocol)";

/// Only CAF's middleman knows the address of a node.
void log_with_address(caf::event_based_actor* self, const caf::actor& middleman,
                      const caf::node_id& node, const std::string& action,
                      const std::string& outcome) {
  self->request(middleman, std::chrono::seconds{1}, caf::get_atom::value, node)
    .then(
      [=](const caf::node_id&, const std::string& host, std::uint16_t port) {
        change({native_user, host, port}, action, outcome);
      },
      [=](const caf::error&) {
        change({native_user, {}}, action, outcome);
      });
}

} // namespace

std::string bounded(const std::string& text) {
  constexpr std::size_t bytes_max = 400;
  std::string shown{text, 0, bytes_max};
  if (text.size() > bytes_max) shown.resize(bytes_max + 3, '.');
  return shown;
}

pending_change::~pending_change() {
  if (!is_logged_) change(from_, action_, requested);
}

void pending_change::finish(const caf::error& failure) {
  is_logged_ = true;
  change(from_, action_, failure ? "failed: " + sentence(failure) : "done");
}

void change(const origin& from, const std::string& action, const std::string& outcome) {
  log::info("admin-change", "user ", log::as{"user", user_of(from)}, " at ",
            log::as{"address", address_of(from)}, ": ",
            log::as{"action", action.substr(0, action_bytes_max)}, ": ",
            log::as{"outcome", bounded(outcome)});
}

bool is_from_other_node(caf::actor_system& system, const caf::strong_actor_ptr& sender) {
  return sender && sender->node() != system.node();
}

void native_change(caf::actor_system& system, const caf::strong_actor_ptr& sender,
                   const std::string& action, const std::string& outcome) {
  if (!is_from_other_node(system, sender)) return;
  if (const auto middleman = system.registry().get<caf::actor>(caf::atom("Middleman")))
    system.spawn(log_with_address, middleman, sender->node(), action, outcome);
  else
    change({native_user, {}}, action, outcome);
}

bool may_warn(refusal_limit::time_point now, const std::string& source, const std::string& reason) {
  report_omitted(now);
  const std::lock_guard lock{refusals_mutex};
  return refusals.admit(source, bounded(reason));
}

void refusal(refusal_limit::time_point now, const origin& from, const caf::error& why) {
  const auto reason = bounded(sentence(why));
  if (!may_warn(now, from.host, reason)) return;
  log::warn("access-refused", "refused a request of user ", log::as{"user", user_of(from)}, " at ",
            log::as{"address", address_of(from)}, ": ", log::as{"reason", reason});
}

void report_omitted(refusal_limit::time_point now) {
  std::unique_lock lock{refusals_mutex};
  const auto count = refusals.advance(now);
  lock.unlock();
  if (count > 0)
    log::warn("access-refusals-omitted", log::as{"count", count},
              " more refused requests were not logged");
}

} // namespace cafmq::audit
