#include <doctest/doctest.h>

#include "actors/gateway/attribute_check.hpp"
#include "config/cluster_changes.hpp"
#include "messages/errors.hpp"

namespace attribute_check_test {

using namespace cafmq;

TEST_CASE("attribute_check: a topic takes only attributes that the broker obeys") {
  const auto code_with = [](const std::string& name, const std::optional<std::string>& value) {
    attribute_changes changes;
    changes[name] = value;
    return code_of(gateway::check_attributes(changes));
  };
  CHECK(code_with("message.type", "LITE") == errc::none);
  CHECK(code_with("lite.topic.expiration", "60") == errc::none);
  CHECK(code_with("queue.type", "SimpleCQ") == errc::none);
  CHECK(code_with("unknown", std::nullopt) == errc::none);
  CHECK(code_with("message.type", "odd") == errc::invalid_parameter);
  CHECK(code_with("lite.topic.expiration", "1h") == errc::invalid_parameter);
  CHECK(code_with("queue.type", "BatchCQ") == errc::none);
  CHECK(code_with("queue.type", "odd") == errc::invalid_parameter);
  CHECK(code_with("unknown", "1") == errc::invalid_parameter);
}

TEST_CASE("attribute_check: queue.type=BatchCQ is not stored") {
  update_topic request;
  request.changes = attribute_changes{{"queue.type", "BatchCQ"}, {"message.type", "FIFO"}};
  gateway::drop_broker_attributes(request);
  CHECK(*request.changes == attribute_changes{{"message.type", "FIFO"}});
}

TEST_CASE("L17 attribute_check: a client sets no attribute that the broker reserves") {
  update_topic request;
  request.changes.emplace();
  for (const auto* name : {"cafmq.layout", "cafmq.ownPerm", "cafmq.staticMapping", "cafmq.future",
                           "cafmq.wholeCluster", "message.type"})
    (*request.changes)[name] = request.config.attributes[name] = "x";
  gateway::drop_broker_attributes(request);
  CHECK(*request.changes == attribute_changes{{"cafmq.wholeCluster", "x"}, {"message.type", "x"}});
  CHECK(request.config.attributes.size() == 2);
  CHECK(request.config.attributes.contains("message.type"));
}

TEST_CASE("L17 attribute_check: the record of a change stays, without reserved attributes") {
  const cluster_changes allowed{{topic_field::write_queues, {7, "6"}}};
  update_topic request;
  record_changes(request.config, allowed);
  record_changes(request.config, {{"cafmq.layout", {7, "x"}}, {"cafmq.clusterChanges", {7, "{}"}}});
  gateway::drop_broker_attributes(request);
  CHECK(changes_in(request.config) == allowed);
}

} // namespace attribute_check_test
