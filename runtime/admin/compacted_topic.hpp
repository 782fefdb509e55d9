#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "messages/received_message.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/client/producer.hpp"

namespace cafmq {

/// A compacted topic as a table of keys and values. Any thread may call it.
///
/// A call with a key fails with invalid_parameter if the key is empty or the topic is not
/// compacted.
///
///     cafmq::compacted_topic prices{client, {"prices"}};
///     auto stored = prices.put("chair", "49");
///     auto newest = prices.get("chair");
class compacted_topic {
public:
  compacted_topic(const client& client, topic_name topic);

  /// As `admin::ensure_topic`, with one queue by default. Failure: invalid_parameter, if the choice
  /// is of several brokers.
  result<ensured_topic> create(const topic_alteration& wanted = {},
                               const broker_choice& where = {});
  /// The newest message of this key; nullopt if there is none, or if the key was deleted. Failure:
  /// broker_not_exist, while a broker of the topic is missing.
  result<std::optional<received_message>> get(const std::string& key);
  /// A key always goes to the same queue. `value` must not be empty. Failures: those of a send.
  result<send_result> put(const std::string& key, std::string value);
  /// Sends a tombstone.
  result<send_result> erase(const std::string& key);

private:
  result<done> check(const std::string& key);
  result<send_result> send(const std::string& key, message what);

  std::shared_ptr<client_core> core_;
  topic_name topic_;
  producer producer_;
  std::atomic<bool> is_checked_ = false;
};

} // namespace cafmq
