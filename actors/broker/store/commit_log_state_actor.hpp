#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <optional>

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/protocol/replication_messages.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/store/commit_log_actor.hpp"
#include "actors/broker/store/integrity/scan_messages.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/topic_deleter_actor.hpp"
#include "actors/broker/store/writer/log_acknowledger_actor.hpp"
#include "actors/broker/store/writer/log_appender_actor.hpp"
#include "actors/broker/store/writer/log_repeats_actor.hpp"
#include "actors/broker/store/writer/log_reporter_actor.hpp"
#include "actors/broker/store/writer/log_retention_actor.hpp"
#include "actors/broker/store/writer/log_role_actor.hpp"
#include "actors/broker/store/writer/log_scanner_actor.hpp"
#include "actors/broker/store/writer/log_size_limits_actor.hpp"
#include "actors/broker/store/writer/log_syncer_actor.hpp"
#include "actors/broker/store/writer/log_tier_actor.hpp"
#include "actors/broker/store/writer/log_workers_actor.hpp"
#include "messages/gateway_requests.hpp"

namespace cafmq::writing {
/// To itself: retention has more to do. Sends that have arrived go first.
struct continue_cleaning {};
} // namespace cafmq::writing

CAFMQ_LOCAL_MESSAGE(cafmq::writing::continue_cleaning)

namespace cafmq::writing {

using inbox = extended_handle<commit_log_handle, void(commit_burst), void(flush_store),
                              void(clean_store), void(expire_copies), void(continue_cleaning),
                              void(continue_scan), void(posted_task)>;

struct commit_log_state;
using pointer = inbox::stateful_pointer<commit_log_state>;

/// The inside of the commit log actor: what its parts share, and the parts.
struct commit_log_state {
  static inline const char* name = "commit_log";

  pointer self = nullptr;
  store_config config;
  commit_log_parts parts;
  placement where = placement::shared_thread;
  std::optional<caf::error> ending; ///< why this actor ends, once it is asked to

  log_appender appender{*this};
  log_syncer syncer{*this};
  log_acknowledger acknowledger{*this};
  log_role role{*this};
  log_retention retention{*this};
  log_size_limits size_limits{*this};
  log_repeats repeats{*this};
  log_tier tier{*this};
  log_scanner scanner{*this};
  log_reporter reporter{*this};
  log_workers workers{*this};
  topic_deleter deleter{*this};

  message_store& store() const { return *parts.store; }
  auto now() const { return self->clock().now(); }
  wall_time_ms record_time() const {
    return (parts.record_clock ? parts.record_clock : parts.clock)();
  }

  void follow_settings();
  /// After background work: runs what has waited for it.
  void continue_when_idle();
};

} // namespace cafmq::writing
