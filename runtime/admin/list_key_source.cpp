#include <algorithm>
#include <utility>

#include "messages/admin/message_queries.hpp"
#include "runtime/admin/list_source.hpp"

namespace cafmq::listing {

namespace {

/// The key index of one broker, which pages from the newest message to the oldest.
class key_reader : public source {
protected:
  key_reader(const context& list, broker_info master)
      : master_(std::move(master)), times_(list.query.stored) {
    bound_ = list.start_of(master_.name, 0);
    (list.is_backward() ? times_.end : times_.begin) = bound_.stored;
    is_exhausted_ = times_.begin > times_.end;
  }

  caf::expected<found_messages> ask(context& list, const key_cursor& page, std::int32_t skips = 0) {
    query_messages request{list.query.topic, list.query.key, page_count, times_.begin, times_.end};
    request.page = page;
    request.skips = skips;
    auto found = list.cluster.try_broker<found_messages>(master_, request);
    if (found && found->next && found->next->before >= page.before)
      found = make_error(errc::io_error, "the search by key does not advance");
    if (!found) {
      list.add_failure(master_, found.error());
      return found;
    }
    list.bytes += std::ssize(found->records);
    if (found->lacks_corrupt)
      list.add_gap({list_gap::cause::corrupt, master_.name,
                    "broker " + master_.name.value + " has corrupt messages that may have the key",
                    errc::message_damaged});
    return found;
  }

  static constexpr std::int32_t page_count = 512;

  broker_info master_;
  time_range times_;
};

class newest_key_reader final : public key_reader {
public:
  newest_key_reader(const context& list, const broker_info& master) : key_reader(list, master) {
    page_.stored_max = bound_.stored;
    if (bound_.offset != list_place::behind_all) page_.before = {bound_.offset + 1};
  }

  void fill(context& list) override {
    const auto found = ask(list, page_);
    is_exhausted_ = !found || !found->next;
    if (!found) return;
    auto messages = split_records(found->records, master_.name);
    for (auto one = messages.rbegin(); one != messages.rend(); ++one) {
      if (!times_.contains(one->store_timestamp())) continue; // the index has only seconds
      bound_.stored = std::min(bound_.stored, one->store_timestamp());
      bound_.offset = one->commit_log_offset();
      buffer.push_back({bound_, {std::move(*one)}});
    }
    if (!found->next) return;
    page_ = *found->next;
    bound_.offset = page_.before.value - 1;
  }

private:
  key_cursor page_;
};

/// Goes back to the oldest page and notes where the others end, in 16 bytes for thousands of
/// messages. Then it reads them in reverse.
class oldest_key_reader final : public key_reader {
public:
  oldest_key_reader(const context& list, const broker_info& master) : key_reader(list, master) {}

  void fill(context& list) override {
    const auto first = std::max<std::int64_t>(bound_.offset, 0);
    const auto found = ask(list, ends_.back(), skips_);
    if (!found && (reason_of(found.error()) != error_reason::tier_unreadable || ends_.size() < 2)) {
      is_exhausted_ = true;
      return;
    }
    if (found && found->next && found->next->before.value > first) {
      ends_.push_back(*found->next);
      return;
    }
    // A response that has skipped the first message is asked for again.
    if (std::exchange(skips_, 0) > 0 && found && found->next) return;
    if (found) add(split_records(found->records, master_.name), first);
    const auto end = ends_.back().before.value;
    ends_.pop_back();
    is_exhausted_ = ends_.empty();
    if (!is_exhausted_) bound_.offset = end;
  }

private:
  void add(std::vector<received_message> messages, std::int64_t first) {
    auto place = bound_;
    place.stored = INT64_MAX;
    for (auto one = messages.rbegin(); one != messages.rend(); ++one) {
      place.offset = one->commit_log_offset();
      if (place.offset < first || !times_.contains(one->store_timestamp())) continue;
      place.stored = std::clamp(one->store_timestamp(), bound_.stored, place.stored);
      buffer.push_front({place, {std::move(*one)}});
    }
    if (!buffer.empty()) bound_ = buffer.back().place;
  }

  std::vector<key_cursor> ends_{key_cursor{}};
  std::int32_t skips_ = 16 * page_count; ///< until the oldest page is found
};

} // namespace

std::unique_ptr<source> key_source(const context& list, const broker_info& master) {
  if (list.is_backward()) return std::make_unique<newest_key_reader>(list, master);
  return std::make_unique<oldest_key_reader>(list, master);
}

} // namespace cafmq::listing
