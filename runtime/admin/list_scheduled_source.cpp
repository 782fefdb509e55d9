#include <algorithm>
#include <utility>

#include "messages/delay.hpp"
#include "messages/scheduled.hpp"
#include "runtime/admin/list_source.hpp"

namespace cafmq::listing {

namespace {

/// The timers of one broker, and then its delay levels.
class scheduled_reader final : public source {
public:
  scheduled_reader(const context& list, broker_info master) : master_(std::move(master)) {
    bound_.broker = master_.name.value;
    if (list.start && list.start->broker == bound_.broker) bound_ = *list.start;
    bound_.offset = std::max<std::int64_t>(bound_.offset, 0);
    is_exhausted_ = list.start && list.start->broker > bound_.broker;
  }

  void fill(context& list) override {
    const auto& query = list.query;
    const scheduled_cursor from{bound_.queue, {bound_.offset}};
    auto page = list.cluster.try_broker<scheduled_page>(
      master_, list_scheduled{query.topic, query.key, query.due->begin, query.due->end, from});
    if (page && !page->is_last && page->next <= from)
      page = make_error(errc::io_error, "the scheduled messages cannot be read now");
    is_exhausted_ = !page || page->is_last;
    if (!page) return list.add_failure(master_, page.error());
    list.bytes += std::ssize(page->records);
    std::size_t number = 0;
    for (auto& message : split_records(page->records, master_.name)) {
      const auto level = message.queue_topic() == timer_topic ? 0 : message.queue_id() + 1;
      list_place place{0, bound_.broker, level, message.queue_offset()};
      const auto due = page->due.at(number++);
      if (place >= bound_) buffer.push_back({std::move(place), {std::move(message), due}});
    }
    std::ranges::sort(buffer, {}, &entry::place); // the key index mixes the levels
    bound_.queue = page->next.level;
    bound_.offset = page->next.offset.value;
  }

private:
  broker_info master_;
};

} // namespace

std::unique_ptr<source> scheduled_source(const context& list, const broker_info& master) {
  return std::make_unique<scheduled_reader>(list, master);
}

} // namespace cafmq::listing
