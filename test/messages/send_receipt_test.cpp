#include <doctest/doctest.h>

#include "messages/errors.hpp"
#include "messages/send_receipt.hpp"
#include "support/keyed_sends.hpp"

namespace cafmq::send_receipt_test {

TEST_CASE("D12: a batch that is stored in part is not reported as refused") {
  const auto conflict = failed_message(make_error(error_reason::key_conflict, "another body"));
  const auto unknown = failed_message(make_error(errc::outcome_unknown, "no response"));
  CHECK_FALSE(failure_among(std::vector<stored_message>(2)));
  const auto all = failure_among(std::vector{conflict, conflict});
  CHECK(reason_of(all) == error_reason::key_conflict);
  CHECK(sentence(all) == "another body");
  const auto some = failure_among(std::vector{stored_message{}, conflict});
  CHECK(code_of(some) == errc::outcome_unknown);
  CHECK(sentence(some).starts_with("message 2 of the batch"));
  CHECK(code_of(failure_among(std::vector{conflict, unknown})) == errc::outcome_unknown);
}

TEST_CASE("local_send: a part has the chosen drafts, in their order") {
  const auto all = test::keyed_batch({{"a"}, {"long b"}, {"c"}, {"d"}});
  const auto part = part_of(all, std::vector<std::size_t>{1, 3});
  CHECK(part.count == 2);
  CHECK(part.drafts.view() == test::keyed_batch({{"long b"}, {"d"}}).drafts.view());
  CHECK(part_of(all, {}).drafts.size() == 0);
}

} // namespace cafmq::send_receipt_test
