#pragma once

#include <caf/fwd.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "actors/support/refusal_limit.hpp"

// The audit log is three events of the ordinary log: admin-change, access-refused and
// access-refusals-omitted.

namespace cafmq::audit {

/// Who sent a request, and from where.
struct origin {
  std::string user; ///< empty: anonymous
  std::string host;
  std::int32_t port = 0;
};

/// The outcome of a change whose result is not known yet.
inline constexpr const char* requested = "requested";

/// `action` is an imperative: "delete topic orders".
void change(const origin& from, const std::string& action, const std::string& outcome);

/// Logs a change once: with its outcome, or as `requested` if that never comes.
class pending_change {
public:
  pending_change(origin from, std::string action)
      : from_(std::move(from)), action_(std::move(action)) {}
  pending_change(const pending_change&) = delete;
  pending_change& operator=(const pending_change&) = delete;
  ~pending_change();

  void finish(const caf::error& failure);

private:
  origin from_;
  std::string action_;
  bool is_logged_ = false;
};

/// Whether a request came over the native protocol, and not from an actor of this node.
bool is_from_other_node(caf::actor_system& system, const caf::strong_actor_ptr& sender);

/// Logs a change that came over the native protocol, which has no users. Does nothing for other
/// senders: sessions log the changes of their clients themselves.
void native_change(caf::actor_system& system, const caf::strong_actor_ptr& sender,
                   const std::string& action, const std::string& outcome = requested);

/// Limited by one `refusal_limit` for the whole process, like the log itself. Thread-safe.
void refusal(refusal_limit::time_point now, const origin& from, const caf::error& why);
/// Whether to log another warning that a client can cause at will. `source` is its kind and the
/// client's host. The others count as omitted refusals.
bool may_warn(refusal_limit::time_point now, const std::string& source, const std::string& reason);
/// The beginning of a text that a client has chosen.
std::string bounded(const std::string& text);
/// Logs the number of omitted refusals when their period is over; `refusal` does so, too.
void report_omitted(refusal_limit::time_point now);

} // namespace cafmq::audit
