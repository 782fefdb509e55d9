#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <memory>

#include "messages/producing.hpp"

namespace cafmq {

class held_keys;
class store_view;
struct broker_config;

/// Reads the deduplication keys of a drained broker from its log, a part at a time, as batches for
/// the target. A key that is moved twice does no harm, so a new master begins again.
class key_mover {
public:
  struct step {
    send_batch batch; ///< its `count` can be 0
    log_position next;
  };

  key_mover() = default;
  key_mover(std::shared_ptr<const store_view> store, std::shared_ptr<const held_keys> keys,
            const broker_config& config);

  /// Whether the target has all keys that consumers could see by now.
  bool is_done() const;
  /// Pre: not `is_done`.
  caf::expected<step> read() const;
  /// The target has stored that step.
  void advance(log_position next) { next_ = next; }

private:
  log_position first_unmoved() const;

  std::shared_ptr<const store_view> store_;
  std::shared_ptr<const held_keys> keys_; ///< null: there are none
  broker_name broker_;
  std::int64_t step_bytes_ = 0;
  log_position next_;
};

} // namespace cafmq
