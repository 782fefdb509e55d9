#include <doctest/doctest.h>

#include "messages/errors.hpp"

namespace error_reasons_test {

using namespace cafmq;

TEST_CASE("errors: a reason does not depend on the context, and needs only code and string") {
  for (int i = 1; i <= static_cast<int>(error_reason::properties_too_large); ++i) {
    const auto reason = static_cast<error_reason>(i);
    const auto sent = make_error(reason, "it has a body of 3 lite subscriptions");
    CHECK(reason_of(make_error(code_of(sent), sentence(sent))) == reason);
    CHECK(reason_of(make_error(errc::io_error, sentence(sent))) == error_reason::none);
  }
  CHECK(reason_of(caf::error{}) == error_reason::none);
}

TEST_CASE("errors: the name of a topic gives no reason") {
  for (const std::string topic : {"body", "properties"})
    CHECK(reason_of(make_error(errc::message_illegal, "topic " + topic + " needs a key"))
          == error_reason::none);
}

TEST_CASE("errors: the refusals of release 1.3 keep their reasons") {
  CHECK(is_quota_error(make_error(errc::system_busy, "rate quota exceeded: topic t")));
  CHECK(is_layout_error(make_error(errc::service_not_available, "the queue layout is changing: ")));
  CHECK(reason_of(make_error(errc::message_illegal, "message 0 has a body of 9 bytes"))
        == error_reason::body_too_large);
}

} // namespace error_reasons_test
