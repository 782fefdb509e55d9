#include "actors/gateway/read_ahead.hpp"

#include <algorithm>
#include <span>

#include "messages/codec/record.hpp"

namespace cafmq::gateway {

namespace {

constexpr std::int32_t wide_count = 4'096;
constexpr std::int32_t wide_bytes = 512 * 1024;
/// For all queues of all clients, if they go through equally many.
constexpr std::size_t all_bytes = 64 * 1024 * 1024;

std::pair<group_name, local_queue> owner_of(const pull_messages& pull) {
  return {pull.group, {pull.topic, pull.queue}};
}

struct front {
  std::size_t bytes = 0;
  std::int32_t count = 0;
};

/// How much of `records` a pull takes; all of them where one cannot be read, which the client sees.
front front_of(std::span<const std::uint8_t> records, const pull_messages& pull) {
  const auto most = static_cast<std::size_t>(std::max(pull.bytes_max, 1));
  front result;
  while (result.bytes < records.size() && result.count < pull.count_max) {
    const auto rest = records.subspan(result.bytes);
    const auto size = static_cast<std::size_t>(std::max(record_size(rest), 0));
    if (size == 0 || size > rest.size()) return {records.size(), pull.count_max};
    if (result.count > 0 && result.bytes + size > most) break;
    result.bytes += size;
    ++result.count;
  }
  return result;
}

} // namespace

std::optional<read_ahead::part> read_ahead::find(const pull_messages& pull, time_point now) {
  if (rests_.empty()) return {};
  const auto whose = owner_of(pull);
  const auto found = rests_.find(whose);
  if (found == rests_.end()) return {};
  auto& known = found->second;
  if (known.next != pull.from || known.filter != pull.filter) {
    rests_.erase(found);
    return {};
  }
  if (known.begin == known.found.records.size()) return {};
  return take(whose, pull, std::move(known), now);
}

pull_messages read_ahead::widened(pull_messages pull, std::size_t clients) const {
  if (clients == 0 || !rests_.contains(owner_of(pull))) return pull;
  const auto share = std::min<std::size_t>(all_bytes / clients / rests_.size(), wide_bytes);
  const auto bytes = static_cast<std::int32_t>(share);
  if (bytes < pull.bytes_max) return pull;
  pull.count_max = std::max(pull.count_max, wide_count);
  pull.bytes_max = bytes;
  return pull;
}

read_ahead::part read_ahead::keep(const pull_messages& pull, pulled_messages found,
                                  time_point now) {
  return take(owner_of(pull), pull, {std::move(found), 0, {}, pull.filter, now}, now);
}

read_ahead::part read_ahead::take(const group_queue& whose, const pull_messages& pull, rest from,
                                  time_point now) {
  const auto all = from.found.records.span().subspan(from.begin);
  const auto [bytes, count] = front_of(all, pull);
  part result{from.found, from.found.records.view().substr(from.begin, bytes)};
  result.from.count = count;
  if (bytes < all.size())
    result.from.next = check_record(all.subspan(bytes)).record.offset;
  else if (count < pull.count_max) { // the client has reached the end of its queue
    rests_.erase(whose);
    return result;
  }
  from.begin += bytes;
  from.found.records.charge = nullptr;
  if (bytes == all.size()) { // it may be one large message
    from.found.records = byte_block{};
    from.begin = 0;
  }
  from.next = result.from.next;
  from.used = now;
  rests_.insert_or_assign(whose, std::move(from));
  return result;
}

void read_ahead::forget_old(time_point now) {
  std::erase_if(rests_, [&](const auto& one) { return now - one.second.used > kept_for; });
}

} // namespace cafmq::gateway
