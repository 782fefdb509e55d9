// The writer's periodic tasks reach all queues of a broker that has more than fit in one slice.
#include "messages/admin/group_changes.hpp"
#include "simulation/live_stage.hpp"

namespace cafmq::retention_slices_test {

using namespace live_testing;
using namespace std::chrono_literals;

constexpr std::int32_t queue_count = 250;

/// Each queue gets one message, which the group "billing" has yet to read.
void fill_queues(live_stage& stage, topic_config topic) {
  topic.read_queues = topic.write_queues = queue_count;
  stage.must<group_updated>(update_group{{"billing"}});
  stage.must<topic_changed>(update_topic{topic});
  commit_offsets unread{{"billing"}, {"test"}, {}};
  for (std::int32_t id = 0; id < queue_count; ++id) {
    auto batch = stage.message(std::to_string(id), {}, topic.topic.value);
    batch.queue = {id};
    stage.must<send_receipt>(batch);
    unread.positions.push_back({{topic.topic, {id}}, {0}});
  }
  stage.must<offsets_committed>(unread);
}

TEST_CASE_FIXTURE(live_stage, "retention slices: the messages of all queues expire once") {
  auto topic = topic_on("a");
  topic.attributes["reserve.time"] = "60s";
  fill_queues(*this, topic);
  system.advance(90s);
  CHECK(alert(store_alert::expired_unread).messages == queue_count);
}

TEST_CASE_FIXTURE(live_stage, "retention slices: the unread retries of all queues are found") {
  topic_config retries;
  retries.topic = {"%RETRY%billing"};
  fill_queues(*this, retries);
  system.advance(12min);
  CHECK(alert(store_alert::unread_retries).messages == queue_count);
}

} // namespace cafmq::retention_slices_test
