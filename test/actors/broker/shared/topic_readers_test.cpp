#include <doctest/doctest.h>

#include "actors/broker/shared/topic_readers.hpp"

namespace cafmq::topic_readers_test {

TEST_CASE("topic_readers: removing a topic or a group leaves the other pairs") {
  const group_name billing{"billing"}, audit{"audit"};
  const topic_name orders{"orders"}, refunds{"refunds"};
  topic_readers readers;
  for (const auto& group : {billing, audit, billing})
    for (const auto& topic : {orders, refunds})
      readers.add(group, topic);
  readers.remove(orders);
  CHECK(readers.remove(billing) == std::set{refunds});
  CHECK(readers.remove(billing).empty());
  CHECK(readers.topics_of(audit) == std::set{refunds});
  readers.remove(refunds);
  CHECK(readers.topics_of(audit).empty());
}

} // namespace cafmq::topic_readers_test
