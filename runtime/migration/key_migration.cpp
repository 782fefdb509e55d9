#include "runtime/migration/key_migration.hpp"

#include <cstdlib>

#include "actors/client/remoting/remote_requests.hpp"
#include "messages/compaction.hpp"

namespace cafmq::migration {

namespace {

/// RocketMQ: the default of maxMessageSize is 4 MiB.
constexpr std::size_t key_batch_bytes = std::size_t{64} * 1024;

using key_visitor = std::function<void(const record_view&)>;

/// From offset 0, because Apache's minimum offset leaves out what only compaction has kept.
void read_keys(server_calls& calls, const master& broker, const topic_name& topic,
               const key_visitor& visit) {
  for (std::int32_t id = 0; id < broker.topics.at(topic).read_queues; ++id) {
    const remoting::command_fields queue{{"queueId", std::to_string(id)}, {"topic", topic.value}};
    const auto action = "read queue " + std::to_string(id) + " of topic " + topic.value;
    auto last = calls.ask(broker.address, {remoting::request_code::get_max_offset, queue}, action);
    const auto end = std::strtoll(last.fields["offset"].c_str(), nullptr, 10);
    for (std::int64_t from = 0; from < end;) {
      remote::call pull{remoting::request_code::pull_message, queue};
      pull.fields.insert(pull.fields.end(), {{"commitOffset", "0"},
                                             {"consumerGroup", "TOOLS_CONSUMER"},
                                             {"expressionType", "TAG"},
                                             {"maxMsgNums", "256"},
                                             {"queueOffset", std::to_string(from)},
                                             {"subVersion", "0"},
                                             {"subscription", "*"},
                                             {"suspendTimeoutMillis", "0"},
                                             {"sysFlag", "4"}});
      auto found = calls.attempt(broker.address, pull);
      if (!found.fields.contains("nextBeginOffset")) throw_refusal(broker.address, action, found);
      const auto next = std::strtoll(found.fields["nextBeginOffset"].c_str(), nullptr, 10);
      const auto* records = reinterpret_cast<const std::uint8_t*>(found.body.data());
      if (next <= from || !for_each_record({records, found.body.size()}, visit))
        throw migration_failed(broker.address + " cannot " + action + " from offset "
                               + std::to_string(from) + "; try again");
      from = next;
    }
  }
}

/// A batch of the remoting protocol has one system flag and one born time.
class key_sender {
public:
  key_sender(server_calls& calls, const master& target, const topic_name& topic, bool is_apache)
      : calls_(calls), target_(target), batch_(key_copies_for({topic, {0}})),
        is_apache_(is_apache) {}

  void add(record_view record) {
    const queue_id queue{record.queue.value
                         % std::max(target_.topics.at(batch_.topic).write_queues, 1)};
    if (is_apache_ && is_tombstone(record.body, record.properties)) {
      record.body = {};
      record.sys_flag &= ~(sys_flag::compressed | sys_flag::compression_mask);
    }
    const bool goes_alone = is_apache_ || (record.sys_flag & sys_flag::compressed) != 0
                            || static_cast<std::size_t>(record.size) > key_batch_bytes;
    if (goes_alone || queue != batch_.queue || drafts_.size() > key_batch_bytes) flush();
    batch_.queue = queue;
    if (const auto added = append_key_copy(drafts_, record, origin_of(record)); !added)
      throw migration_failed(sentence(added.error()));
    ++batch_.count;
    if (goes_alone) flush();
  }

  std::int64_t flush() {
    if (batch_.count == 0) return sent_;
    batch_.drafts = byte_block{std::exchange(drafts_, {})};
    calls_.ask(target_.address, remote::call_of(batch_),
               "store the keys of topic " + batch_.topic.value);
    return sent_ += std::exchange(batch_.count, 0);
  }

private:
  server_calls& calls_;
  const master& target_;
  send_batch batch_;
  bool is_apache_;
  byte_block::bytes drafts_;
  std::int64_t sent_ = 0;
};

} // namespace

std::int64_t copy_keys(live_cluster& cluster, const master& source, const master& target,
                       const topic_name& topic, const key_copy_progress& done) {
  auto& calls = cluster.calls();
  const bool is_to_apache = cluster.options().is_reverse;
  newest_of_keys newest;
  if (is_to_apache)
    read_keys(calls, target, topic, [&](const record_view& one) { newest.note_existing(one); });
  read_keys(calls, source, topic, [&](const record_view& one) { newest.note(one); });
  key_sender sender{calls, target, topic, is_to_apache};
  // An earlier copy has covered the older ones, and the target may have dropped their tombstones.
  read_keys(calls, source, topic, [&](const record_view& one) {
    if (one.store_timestamp >= done.time && newest.is_wanted(one)) sender.add(one);
  });
  return sender.flush();
}

} // namespace cafmq::migration
