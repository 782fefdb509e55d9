#pragma once

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "actors/gateway/send_preparation.hpp"
#include "messages/append_bytes.hpp"
#include "messages/byte_block.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::gateway {

/// Sends of a client that came together. Those for one queue are stored as one batch, and each is
/// answered by itself: a message costs the broker much less then.
/// A `Ticket` is what the protocol needs to respond.
template <class Ticket>
class gathered_sends {
public:
  /// One request of the client.
  struct member {
    Ticket to;
    sent_messages sent;
    std::int32_t count = 1;
    std::size_t bytes = 0; ///< of its records
  };
  struct run {
    local_send batch; ///< `count` is that of all
    std::vector<member> members;
    byte_block::bytes drafts; ///< until the batch leaves

    /// Each member by itself, in case the broker refuses them together.
    std::vector<run> split() const {
      std::vector<run> result;
      const auto* from = batch.drafts.data();
      for (const auto& one : members) {
        run alone{batch, {one}, {from, from + one.bytes}};
        alone.batch.count = one.count;
        result.push_back(std::move(alone));
        from += one.bytes;
      }
      return result;
    }
    /// The receipt of each member follows from that of all: calls `tell(member, receipt)`.
    template <class Tell>
    void share(send_receipt receipt, Tell tell) {
      if (!receipt.messages.empty()) {
        auto next = receipt.messages.begin();
        for (auto& one : members) {
          const auto first = std::exchange(next, next + one.count);
          tell(one, receipt_of(receipt, {first, next}));
        }
        return;
      }
      const auto growth =
        batch.delay != not_delayed && members.size() > 1
          ? record_growth(batch.drafts.span(), batch.queue, receipt.store_timestamp)
          : 0;
      for (auto& one : members) {
        tell(one, receipt);
        receipt.first_offset.value += one.count;
        receipt.first_position =
          receipt.first_position + (static_cast<std::int64_t>(one.bytes) + growth);
      }
    }
  };

  /// `batch` is still without `drafts`.
  void add(local_send batch, byte_block::bytes drafts, sent_messages sent, const Ticket& to) {
    member one{to, std::move(sent), batch.count, drafts.size()};
    const auto end = runs_.size() > runs_looked_at ? runs_.rbegin() + runs_looked_at : runs_.rend();
    const auto same = std::find_if(
      runs_.rbegin(), end, [&](const run& known) { return go_together(known.batch, batch); });
    if (same == end || same->drafts.size() + drafts.size() > run_bytes_max) {
      runs_.push_back({std::move(batch), {}, std::move(drafts)});
      runs_.back().members.push_back(std::move(one));
      return;
    }
    same->batch.count += one.count;
    same->batch.deadline = std::max(same->batch.deadline, batch.deadline);
    same->members.push_back(std::move(one));
    append_bytes(same->drafts, drafts);
  }
  /// In the order of their first members.
  std::vector<run> take() { return std::exchange(runs_, {}); }

private:
  static constexpr std::size_t run_bytes_max = 64 * 1024;
  /// A client that sends to many queues at once does not make us look through all of them.
  static constexpr std::ptrdiff_t runs_looked_at = 16;

  static bool go_together(const local_send& one, const local_send& other) {
    return one.key_hash == other.key_hash && (one.key_hash || one.queue == other.queue)
           && one.wait_store == other.wait_store && one.topic == other.topic
           && one.producer_group == other.producer_group && one.delay == other.delay
           && one.layout == other.layout && one.sender_code == other.sender_code
           && one.id_brokers == other.id_brokers;
  }

  std::vector<run> runs_;
};

} // namespace cafmq::gateway
