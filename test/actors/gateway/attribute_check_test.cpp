#include <doctest/doctest.h>

#include "actors/gateway/attribute_check.hpp"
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
  CHECK(code_with("queue.type", "BatchCQ") == errc::invalid_parameter);
  CHECK(code_with("unknown", "1") == errc::invalid_parameter);
}

} // namespace attribute_check_test
