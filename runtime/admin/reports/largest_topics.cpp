#include "runtime/admin/reports/largest_topics.hpp"

#include <functional>
#include <map>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/topic_browsing.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

std::string largest_topics_text(const client& link) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds phase_limit{5};
  constexpr int shown_max = 5;
  admin cluster{link};
  const auto topics = cluster.topics();
  if (!topics) return {};
  std::multimap<std::int64_t, topic_name, std::greater<>> by_count, by_bytes;
  auto deadline = clock::now() + phase_limit;
  for (const auto& topic : *topics) {
    if (clock::now() > deadline) break;
    std::int64_t count = 0;
    if (const auto queues = cluster.topic_queues(topic))
      for (const auto& one : *queues)
        count += one.bounds.max - one.bounds.min;
    by_count.emplace(count, topic);
  }
  deadline = clock::now() + phase_limit;
  for (const auto& [count, topic] : by_count) {
    if (clock::now() > deadline) break;
    if (const auto size = measure_topic(link, topic)) by_bytes.emplace(size->bytes, topic);
  }
  std::string text;
  for (int shown = 0; const auto& [bytes, topic] : by_bytes)
    if (bytes > 0 && ++shown <= shown_max)
      text.append(text.empty() ? "the largest topics are " : ", ")
        .append(topic.value)
        .append(" (about ")
        .append(readable_bytes(bytes)) += ')';
  if (!text.empty() && by_bytes.size() < topics->size())
    text += "; only " + std::to_string(by_bytes.size()) + " of " + std::to_string(topics->size())
            + " were measured";
  return text;
}

} // namespace cafmq
