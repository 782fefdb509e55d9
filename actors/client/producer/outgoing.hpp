#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "actors/rules/send_priority.hpp"
#include "messages/delayed_batches.hpp"
#include "messages/errors.hpp"
#include "messages/message.hpp"
#include "messages/send_receipt.hpp"
#include "messages/send_result.hpp"

namespace cafmq {

/// outcome_unknown, for a status other than SEND_OK; no error for that.
caf::error unconfirmed_error(send_status status);

/// How a send ended: all its messages are stored, or an error. Valid during the call that brings
/// it.
class send_outcome {
public:
  explicit send_outcome(caf::error why) : failure_(as_own_error(std::move(why))) {}
  /// `first` is the receipt of the send's first message, `drafts` are its records. `later`: the
  /// positions from its second message on; empty: they follow from the sizes. `listed`: what has
  /// become of each message, if the broker has said so.
  send_outcome(const send_receipt& first, const std::shared_ptr<const sent_to>& where,
               std::span<const std::uint8_t> drafts, std::span<const log_position> later = {},
               std::span<const stored_message> listed = {})
      : first_(first), where_(&where), drafts_(drafts), later_(later), listed_(listed) {}

  bool stored() const { return where_ != nullptr; }
  /// It is stored with SEND_OK. Anything else is an error for a program.
  bool is_confirmed() const { return stored() && first_.status == send_status::send_ok; }
  /// Why it is not confirmed.
  caf::error failure() const { return stored() ? unconfirmed_error(first_.status) : failure_; }
  /// The result of the first message. Pre: `stored()`.
  send_result single() const;
  /// The results of all messages, in their order. Pre: `stored()`.
  std::vector<send_result> all() const;

private:
  caf::error failure_;
  send_receipt first_;
  const std::shared_ptr<const sent_to>* where_ = nullptr;
  std::span<const std::uint8_t> drafts_;
  std::span<const log_position> later_;
  std::span<const stored_message> listed_;
};

using send_completion = std::function<void(const send_outcome&)>;

/// The caller's own choice of a queue, out of the topic's writable ones.
using queue_selector = std::function<message_queue(const std::vector<message_queue>&)>;

/// A queue that the caller chose, in one of three ways. A send with a choice takes no other queue
/// on a retry.
struct queue_choice {
  message_queue queue{};     ///< itself, or an empty broker name
  queue_selector selector{}; ///< or by a function, or empty
  std::string key{};         ///< or by the hash of a key or message group, over the layout
};

enum class send_mode : std::uint8_t {
  sync,   ///< repeated without an answer, and on most refusals
  async,  ///< repeated without an answer, and when the broker takes no messages for now
  oneway, ///< tried once
};

/// One call of `send`: one message, or a batch that stays together. Its records are kept beside it,
/// in an `outgoing_run` or a `gathering`, so that thousands of sends take few allocations.
struct outgoing {
  std::int32_t count = 1;  ///< messages
  std::uint32_t bytes = 0; ///< of its draft records
  send_mode mode = send_mode::sync;
  bool wait_store = true;
  bool half = false;       ///< of a transaction
  bool holds_room = false; ///< in the buffer, until it has ended
  bool alone = false;      ///< in its request, for example because it is already due
  bool in_doubt = false;   ///< an attempt got no answer: it may be stored
  bool gone = false;       ///< has ended, or goes another way, while its records are under way
  std::int16_t refusals = 0;
  delay_class delay = not_delayed;        ///< all sends of a request have the same
  std::int32_t priority = no_priority;    ///< likewise
  std::unique_ptr<queue_choice> choice{}; ///< null: the producer takes the queues in turn
  std::unique_ptr<std::vector<message_queue>> left_in_doubt{}; ///< queues that may have stored it
  send_completion done{};                                      ///< empty: nobody wants to know
  std::chrono::steady_clock::time_point deadline{};            ///< set when it is accepted
};

/// Sends of one topic in their order, their draft records (without queue ids) one behind another.
struct outgoing_run {
  topic_name topic;
  std::vector<std::uint8_t> drafts;
  std::vector<outgoing> sends;
};

} // namespace cafmq
