#pragma once

#include <span>
#include <utility>
#include <vector>

#include "actors/gateway/remoting/send_translation.hpp"
#include "messages/byte_block.hpp"
#include "messages/producing.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

/// Sends of a client that came together. Those for one queue are stored as one batch, and each is
/// answered by itself: a message costs the broker much less then.
class gathered_sends {
public:
  /// One request of the client.
  struct member {
    remoting::answer_slip to;
    sent_messages sent;
    std::int32_t count = 1;
    std::size_t bytes = 0; ///< of its records
  };
  struct run {
    send_batch batch; ///< `count` is that of all
    std::vector<member> members;
    byte_block::bytes drafts; ///< until the batch leaves

    /// Each member by itself, in case the broker refuses them together.
    std::vector<run> split() const;
    /// The receipt of each member follows from that of all: calls `tell(member, receipt)`.
    template <class Tell>
    void share(send_receipt receipt, Tell tell) {
      for (auto& one : members) {
        tell(one, receipt);
        receipt.first_offset.value += one.count;
        receipt.first_position = receipt.first_position + static_cast<std::int64_t>(one.bytes);
      }
    }
  };

  /// `batch` is still without `drafts`.
  void add(send_batch batch, byte_block::bytes drafts, sent_messages sent,
           const remoting::answer_slip& to);
  /// In the order of their first members.
  std::vector<run> take() { return std::exchange(runs_, {}); }

private:
  std::vector<run> runs_;
};

} // namespace cafmq::gateway
