#pragma once

#include <caf/typed_behavior.hpp>
#include <functional>

#include "actors/broker/groups/group_catalog_actor.hpp"
#include "messages/admin/dead_letters.hpp"

namespace cafmq {

/// Records which dead letters are resent or discarded. The ranges are part of their group's
/// settings, so the log has them. The group's offset in its dead-letter topic follows to the first
/// one that waits, for retention and size limits. It runs in the broker's actor.
class dead_letter_registry {
public:
  using requests =
    typed_handle<dead_letter_queues(get_dead_letters), dead_letters_settled(settle_dead_letters)>;

  dead_letter_registry(const broker_context& broker, group_catalog& catalog)
      : broker_(broker), catalog_(catalog) {}
  dead_letter_registry(const dead_letter_registry&) = delete;
  dead_letter_registry& operator=(const dead_letter_registry&) = delete;

  requests::behavior_type behavior();

private:
  using on_loaded = std::function<void(caf::expected<dead_letter_queues>)>;

  caf::result<dead_letter_queues> describe(const get_dead_letters& request);
  caf::result<dead_letters_settled> settle(const settle_dead_letters& request);
  void store(const settle_dead_letters& request, dead_letter_queues known,
             caf::typed_response_promise<dead_letters_settled> promise);

  settled_dead_letters stored_ranges(const group_name& group) const;
  /// The result agrees with the catalog when `then` is called.
  void load(const group_name& group, const on_loaded& then);
  void complete(const group_name& group, dead_letter_queues known, const on_loaded& then);

  const broker_context& broker_;
  group_catalog& catalog_;
};

} // namespace cafmq
