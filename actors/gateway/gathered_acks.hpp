#pragma once

#include <cassert>
#include <cstdint>
#include <utility>
#include <vector>

#include "messages/popping.hpp"

namespace cafmq::gateway {

/// Acknowledgements that arrive together. Those of one group and topic become one request.
template <class Ticket>
class gathered_acks {
public:
  struct member {
    Ticket to;
    std::int32_t begin = 0; ///< of its receipts
    std::int32_t end = 0;
  };
  struct run {
    settle_popped request;
    std::vector<member> members{};

    settle_popped request_of(const member& one) const {
      return {request.group,
              {request.receipts.begin() + one.begin, request.receipts.begin() + one.end}};
    }
    static popped_settled result_of(const member& one, const popped_settled& all) {
      popped_settled own;
      for (const auto place : all.late)
        if (one.begin <= place && place < one.end) own.late.push_back(place - one.begin);
      return own;
    }
  };

  /// Pre: its outcome is `done`, and it has receipts, all of one topic.
  void add(const settle_popped& acks, Ticket to) {
    assert(acks.outcome == pop_outcome::done && !acks.receipts.empty());
    const auto fits = [&](const settle_popped& open) {
      return open.group == acks.group
             && open.receipts.front().queue.topic == acks.receipts.front().queue.topic
             && std::ssize(open.receipts) + std::ssize(acks.receipts) <= pop_count_limit;
    };
    if (runs_.empty() || !fits(runs_.back().request)) runs_.push_back({{acks.group, {}}});
    auto& receipts = runs_.back().request.receipts;
    const auto begin = static_cast<std::int32_t>(receipts.size());
    receipts.insert(receipts.end(), acks.receipts.begin(), acks.receipts.end());
    runs_.back().members.push_back(
      {std::move(to), begin, static_cast<std::int32_t>(receipts.size())});
  }
  std::vector<run> take() { return std::exchange(runs_, {}); }

private:
  std::vector<run> runs_;
};

} // namespace cafmq::gateway
