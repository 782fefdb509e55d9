#pragma once

#include <caf/expected.hpp>
#include <caf/make_message.hpp>
#include <caf/result.hpp>
#include <caf/typed_response_promise.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <type_traits>
#include <vector>

#include "messages/client.hpp"
#include "messages/client_consuming.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/queue_bounds.hpp"

namespace cafmq::consuming {

struct consumer_state;

/// Which answer a question about a queue brings.
template <class Request>
struct answer_to;
template <>
struct answer_to<pull_messages> : std::type_identity<pulled_messages> {};
template <>
struct answer_to<get_queue_bounds> : std::type_identity<queue_bounds> {};
template <>
struct answer_to<search_offset> : std::type_identity<found_offset> {};
template <>
struct answer_to<fetch_offsets> : std::type_identity<committed_offsets> {};
template <class Request>
using answer_of = typename answer_to<Request>::type;

/// A commit that the program waits for.
struct awaited_commit {
  caf::typed_response_promise<offsets_committed> promise;
  std::int32_t open = 0;
  caf::error failure;

  void settle(caf::error reason = {});
};

/// What a program asks of its consumer, and waits for.
class program_desk {
public:
  void open(consumer_state& consumer) { consumer_ = &consumer; }

  caf::result<consumer_closed> close();
  caf::result<offsets_committed> commit_now();
  caf::result<offsets_committed> commit(const commit_position& wish);
  caf::result<queues_assigned> assign(const std::vector<message_queue>& queues);
  caf::result<queue_sought> seek(const seek_queue& where);
  caf::result<found_offset> committed(const message_queue& queue);
  caf::result<found_offset> offset_for_time(const get_offset_for_time& what);
  caf::result<topic_queues> queues_of(const topic_name& topic);

  /// The commit that letters of this moment are part of; null: nobody waits for them.
  const std::shared_ptr<awaited_commit>& awaited() const { return awaited_; }
  void shown(const topic_view& view);
  /// Puts the questions that waited for this broker.
  void linked(const broker_name& broker, const broker_handle& handle);
  /// Gives up questions that have waited too long.
  void tick();
  /// The first moment at which a question gives up waiting.
  std::chrono::steady_clock::time_point next_deadline() const;
  void closed(const consumer_closed& how);

private:
  /// A question to a broker that is not linked yet.
  struct waiting_question {
    std::chrono::steady_clock::time_point deadline;
    broker_name broker;
    std::function<void(const broker_handle&)> ask; ///< called once, with null at the deadline
  };

  template <class Result, class Request, class Convert>
  caf::result<Result> ask_broker(const message_queue& queue, const Request& request,
                                 Convert convert);
  caf::expected<queue_sought> seek(const message_queue& queue, queue_offset to);
  /// Answers when the brokers have what `commit` sends; it returns an error for the rest.
  caf::result<offsets_committed> await_commit(const std::function<caf::error()>& commit);

  consumer_state* consumer_ = nullptr;
  std::map<topic_name, std::vector<caf::typed_response_promise<topic_queues>>> queue_questions_;
  std::vector<caf::typed_response_promise<consumer_closed>> closings_;
  std::vector<waiting_question> waiting_;
  std::shared_ptr<awaited_commit> awaited_;
};

} // namespace cafmq::consuming
