#include <doctest/doctest.h>

#include "runtime/client/transaction_desk.hpp"

namespace cafmq::transaction_checks_test {

TEST_CASE("transaction checks: a producer without a listener leaves the transaction open") {
  transaction_desk checks;
  checks.answer({});
  CHECK(checks.take().empty());
}

} // namespace cafmq::transaction_checks_test
