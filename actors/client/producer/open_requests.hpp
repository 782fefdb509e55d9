#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "messages/client_producing.hpp"
#include "messages/producing.hpp"
#include "messages/received_message.hpp"

namespace cafmq {

/// The answer to a request that was consumed, and where it has to go. Error: invalid_parameter,
/// when the message is no request.
caf::expected<message> answer_to(const received_message& request, std::string body);
message_queue queue_of_answer(const received_message& request, const message& answer);

/// Requests of a producer that wait for a consumer's answer (RocketMQ: RequestFutureHolder.java).
class open_requests {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using completion = std::function<void(const caf::expected<received_reply>&)>;

  open_requests(client_id client, group_name group)
      : client_(std::move(client)), group_(std::move(group)) {}

  /// Marks the message as a request, and waits for its answer. Returns the request's id.
  std::string begin(message& request, const std::string& cluster, std::chrono::milliseconds timeout,
                    time_point now, completion done);
  /// It was not sent.
  void fail(const std::string& id, const caf::error& why);
  /// An answer that comes too late, or twice, is nobody's.
  void take(const take_reply& answer);
  void expire(time_point now);
  void abandon();
  bool idle() const { return open_.empty(); }

private:
  struct open_request {
    completion done;
    time_point deadline;
    std::string topic;
  };

  void finish(std::map<std::string, open_request>::iterator one,
              const caf::expected<received_reply>& outcome);

  client_id client_;
  group_name group_;
  std::map<std::string, open_request> open_;
  std::uint64_t last_ = 0;
};

} // namespace cafmq
