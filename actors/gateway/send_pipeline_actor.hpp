#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "actors/gateway/broker_port_actor.hpp"
#include "actors/gateway/gathered_sends.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/rules/send_deadline.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/properties.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway {

/// What one connection may have waiting at the broker. The broker and the log serve all connections
/// in order of arrival, so this is how far a flooding client can get ahead of a light one.
inline constexpr std::size_t fair_send_window_bytes = std::size_t{1024} * 1024;

/// Sends that wait for a sync hold up nobody, so the window grows by what a disk writes meanwhile.
inline std::size_t window_growth(const send_receipt& receipt) {
  constexpr std::int64_t bytes_per_microsecond = 200, microseconds_max = 36'000;
  return static_cast<std::size_t>(
    std::clamp<std::int64_t>(receipt.commit_micros, 0, microseconds_max) * bytes_per_microsecond);
}

/// Takes the prepared sends of one session to the broker: it authorizes each, chooses a queue
/// where the client has not, and batches what arrives together.
///
/// A `Ticket` responds to one request, with `stored(receipt, sent_messages)` or `refused(error)`.
template <class Ticket>
class send_pipeline {
public:
  /// Batches wait here, in order, while `window_bytes` and their `window_growth` are unanswered.
  explicit send_pipeline(const broker_port& broker, std::size_t window_bytes = SIZE_MAX)
      : broker_(broker), window_bytes_min_(window_bytes), window_bytes_(window_bytes) {}

  void submit(const principal& who, translated_send&& send, const Ticket& to) {
    if (!held_.empty()) return held_.push_back({who, std::move(send), to});
    if (!send.is_plain) flush(); // earlier sends stay ahead
    auto* batch = std::get_if<local_send>(&send.letter);
    if (batch == nullptr) return send_back(who, std::move(send), to);
    if (const auto why = broker_.authorize(who, *batch)) return to.refused(why);
    if (const auto why = authorize_light_queues(who, send)) return to.refused(why);
    if (send.new_topic_queues > 0 && is_first_send_to(batch->topic))
      return create_topic({who, std::move(send), to});
    batch->user = who.name();
    if (send.sent.queue.value < 0) return choose_queue(std::move(send), to);
    waiting_.add(std::move(*batch), std::move(send.drafts), std::move(send.sent), to);
    if (!send.is_plain) flush();
  }

  /// The session calls it when it has decoded all input that has arrived.
  void flush() {
    for (auto& one : waiting_.take())
      store(std::move(one));
  }

  /// Passes on all that waits for the window. A session calls it before it exits: a client may
  /// close its connection right after one-way sends.
  void drain() { pass_queued(SIZE_MAX); }

private:
  using run = typename gathered_sends<Ticket>::run;

  struct held_send {
    principal who;
    translated_send send;
    Ticket to;
  };

  /// Else a user with any topic could write to every light queue.
  caf::error authorize_light_queues(const principal& who, const translated_send& send) const {
    caf::error refused;
    if (!send.names_light_queues || who.is_unrestricted()) return refused;
    local_send part;
    for_each_record(send.drafts, [&](const record_view& message) {
      for (const auto name : light_list(find_property(message.properties, light_names_property))) {
        part.topic.value = name;
        if (!refused && is_light_name(name)) refused = broker_.authorize(who, part);
      }
    });
    return refused;
  }

  bool is_first_send_to(const topic_name& topic) {
    constexpr std::size_t topics_max = 10'000;
    if (known_topics_.size() == topics_max) known_topics_.clear();
    return known_topics_.insert(topic).second;
  }

  /// Later sends wait meanwhile, so that they keep their order.
  void create_topic(held_send first) {
    const auto queues = std::exchange(first.send.new_topic_queues, 0);
    const auto& held = held_.emplace_back(std::move(first));
    broker_.create_for_send(held.who, std::get<local_send>(held.send.letter), queues, [this] {
      for (auto& one : std::exchange(held_, {}))
        submit(one.who, std::move(one.send), one.to);
      flush();
    });
  }

  void store(run sends) {
    if (queued_.empty() && unanswered_bytes_ < window_bytes_) return pass_on(std::move(sends));
    queued_.push_back(std::move(sends));
  }

  void pass_queued(std::size_t window_bytes) {
    while (!queued_.empty() && unanswered_bytes_ < window_bytes) {
      auto next = std::move(queued_.front());
      queued_.pop_front();
      if (const auto why = check_deadline(next.batch, broker_.now()))
        refuse_all(next, why);
      else
        pass_on(std::move(next));
    }
  }

  void settle(const run& answered) {
    unanswered_bytes_ -= answered.batch.drafts.size();
    pass_queued(window_bytes_);
  }

  void pass_on(run sends) {
    unanswered_bytes_ += sends.drafts.size();
    sends.batch.drafts = byte_block{std::move(sends.drafts)};
    const auto kept = std::make_shared<run>(std::move(sends));
    broker_.request(
      principal::unrestricted(), kept->batch,
      [this, kept](const send_receipt& receipt) {
        if (window_bytes_min_ != SIZE_MAX)
          window_bytes_ = window_bytes_min_ + window_growth(receipt);
        settle(*kept);
        kept->share(receipt, [](auto& one, const send_receipt& own) {
          // The request of a CafMQ client holds many sends, and its response has each result.
          if (const auto why = failure_among(own.messages);
              why && !(one.sent.is_from_cafmq && one.count > 1))
            return refuse(one, why);
          one.to.stored(own, std::move(one.sent));
        });
      },
      [this, kept](const caf::error& why) {
        settle(*kept);
        split_or_refuse(*kept, why);
      });
  }

  /// An invalid message must not fail the others of its batch.
  void split_or_refuse(const run& sends, const caf::error& why) {
    if (sends.members.size() > 1 && code_of(why) == errc::message_illegal)
      for (auto& one : sends.split())
        store(std::move(one));
    else
      refuse_all(sends, why);
  }

  static void refuse_all(const run& sends, const caf::error& why) {
    for (const auto& one : sends.members)
      refuse(one, why);
  }

  static void refuse(const typename gathered_sends<Ticket>::member& one, const caf::error& why) {
    if constexpr (requires { one.to.in_doubt(one.sent); })
      if (code_of(why) == errc::outcome_unknown) one.to.in_doubt(one.sent);
    one.to.refused(why);
  }

  void send_back(const principal& who, translated_send send, const Ticket& to) {
    drain(); // earlier sends stay ahead
    auto& message = std::get<return_messages>(send.letter);
    message.records = byte_block{std::move(send.drafts)};
    broker_.request(
      who, std::move(message),
      [to, sent = std::move(send.sent)](const send_receipt& receipt) { to.stored(receipt, sent); },
      [to](const caf::error& why) { to.refused(why); });
  }

  void choose_queue(translated_send send, const Ticket& to) {
    get_topic_configs query{std::get<local_send>(send.letter).topic};
    auto choose = [this, to, one = std::move(send)](const topic_configs& known) mutable {
      const auto queues =
        static_cast<std::uint32_t>(std::max(known.topics.front().write_queues, 1));
      auto& batch = std::get<local_send>(one.letter);
      batch.queue = one.sent.queue = {static_cast<std::int32_t>(next_queue_++ % queues)};
      waiting_.add(std::move(batch), std::move(one.drafts), std::move(one.sent), to);
      flush();
    };
    broker_.request(principal::unrestricted(), std::move(query), std::move(choose),
                    [to](const caf::error& why) { to.refused(why); });
  }

  const broker_port& broker_;
  std::size_t window_bytes_min_;
  std::size_t window_bytes_;
  std::size_t unanswered_bytes_ = 0;
  gathered_sends<Ticket> waiting_;
  std::list<run> queued_; ///< bounded like `held_`; a deque would allocate for each idle session
  std::set<topic_name> known_topics_;
  std::vector<held_send> held_; ///< bounded by the connection's limit of open requests
  std::uint32_t next_queue_ = 0;
};

} // namespace cafmq::gateway
