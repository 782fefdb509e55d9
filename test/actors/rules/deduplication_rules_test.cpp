#include <doctest/doctest.h>

#include "actors/rules/deduplication_rules.hpp"
#include "messages/deduplication.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::deduplication_rules_test {

TEST_CASE("deduplication_rules: a window is refused where it cannot work") {
  const auto refusal = [](const char* name, const char* window, const char* other = "note") {
    topic_config topic;
    topic.topic.value = name;
    topic.attributes = {{deduplication_attribute, window}, {other, "value"}};
    return code_of(check_deduplication(topic));
  };
  CHECK(refusal("orders", "1h") == errc::none);
  CHECK(refusal("orders", "60") == errc::invalid_parameter);
  CHECK(refusal("orders", "1h", static_mapping_attribute) == errc::invalid_parameter);
  for (const auto* name : {"%RETRY%billing", "%DLQ%billing", "TBW102", "RMQ_SYS_TRACE_TOPIC"})
    CHECK_MESSAGE(refusal(name, "1h") == errc::invalid_parameter, name);
}

} // namespace cafmq::deduplication_rules_test
