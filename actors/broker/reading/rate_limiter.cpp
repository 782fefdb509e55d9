#include "actors/broker/reading/rate_limiter.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

namespace cafmq {

namespace {

using rate_seconds = std::chrono::duration<double>;

/// A consumer can save the tokens of this long for one batch.
constexpr rate_seconds saving_limit{60};
/// While requests wait, each turn takes the tokens of this long.
constexpr rate_seconds turn_length{0.05};
/// Running reads usually return tokens, so a batch is not cut before this time has passed.
constexpr std::chrono::milliseconds refund_wait{20};
constexpr std::chrono::minutes turn_memory{10};
constexpr std::size_t remembered_sources_max = 10'000;

} // namespace

double rate_share(std::int64_t limit, std::vector<std::int64_t> demands) {
  std::ranges::sort(demands);
  auto rest = static_cast<double>(limit);
  for (auto count = demands.size() + 1; const auto demand : demands)
    rest -= std::clamp(static_cast<double>(demand), 0.0, rest / static_cast<double>(count--));
  return rest;
}

void rate_limiter::refill(time_point now) {
  const auto saved =
    long_polls_ > 0 ? 0 : std::min<double>(largest_batch_, rate_ * saving_limit.count());
  tokens_ =
    std::min(tokens_ + rate_ * rate_seconds{now - filled_}.count(), std::max({1.0, rate_, saved}));
  filled_ = now;
}

void rate_limiter::set_rate(double per_second, time_point now) {
  assert(per_second > 0);
  refill(now);
  rate_ = per_second;
}

void rate_limiter::add(ticket id, request wanted, time_point now) {
  const bool is_first = largest_batch_ == 0;
  largest_batch_ = std::max(largest_batch_, wanted.count_max);
  refill(now);
  if (is_first) tokens_ = std::max({1.0, rate_ / 4, std::min<double>(rate_, largest_batch_)});
  auto& line = topics_[wanted.topic];
  const auto known = line.sources.find(wanted.source);
  const auto place = known == line.sources.end() ? 0 : known->second.number;
  if (known != line.sources.end()) known->second.used = now;
  line.last.used = now;
  line.waiting.emplace(place, id);
  deadlines_.emplace(wanted.deadline, id);
  requests_.emplace(id, entry{std::move(wanted), place});
}

rate_limiter::ticket rate_limiter::first() const {
  assert(!requests_.empty());
  const topic_line* best = &topics_.at(requests_.begin()->second.wanted.topic);
  for (const auto& [topic, line] : topics_)
    if (!line.waiting.empty() && line.last.number < best->last.number) best = &line;
  return best->waiting.begin()->second;
}

double rate_limiter::least_for(const request& wanted) const {
  return std::clamp<double>(rate_ * turn_length.count(), 1, wanted.count_max);
}

rate_limiter::request rate_limiter::take(ticket id) {
  auto one = std::move(requests_.extract(id).mapped());
  topics_.at(one.wanted.topic).waiting.erase({one.turn, id});
  deadlines_.erase({one.wanted.deadline, id});
  return std::move(one.wanted);
}

std::optional<rate_limiter::admission> rate_limiter::next(time_point now) {
  if (requests_.empty()) return std::nullopt;
  refill(now);
  const auto id = first();
  const auto& wanted = requests_.at(id).wanted;
  const bool awaits_refund = reading_ > 0 && now < last_admission_ + refund_wait;
  if (tokens_ < (awaits_refund ? wanted.count_max : least_for(wanted))) {
    const auto [deadline, overdue] = *deadlines_.begin();
    if (deadline > now) return std::nullopt;
    take(overdue);
    return admission{overdue, 0};
  }
  const auto count = static_cast<std::int32_t>(std::min<double>(tokens_, wanted.count_max));
  const auto admitted = take(id);
  auto& line = topics_.at(admitted.topic);
  line.last = {++turns_, now};
  if (line.sources.size() >= remembered_sources_max) line.sources.clear();
  line.sources[admitted.source] = line.last;
  tokens_ -= count;
  ++reading_;
  last_admission_ = now;
  return admission{id, count};
}

void rate_limiter::settle(std::int32_t admitted, std::int32_t delivered, time_point now) {
  --reading_;
  tokens_ += admitted - delivered;
  refill(now);
}

std::optional<rate_limiter::time_point> rate_limiter::next_event(time_point now) const {
  if (requests_.empty()) return std::nullopt;
  const auto lacking = least_for(requests_.at(first()).wanted) - tokens_;
  auto next = filled_ + std::chrono::ceil<std::chrono::milliseconds>(rate_seconds{lacking / rate_});
  if (lacking <= 0) next = last_admission_ + refund_wait;
  return std::max(std::min(next, deadlines_.begin()->first), now + std::chrono::milliseconds{1});
}

std::vector<rate_limiter::ticket> rate_limiter::take_all() {
  std::vector<ticket> result;
  while (!requests_.empty())
    take(result.emplace_back(requests_.begin()->first));
  return result;
}

void rate_limiter::count_long_polls(std::int32_t change, time_point now) {
  refill(now);
  long_polls_ += change;
}

void rate_limiter::forget_old(time_point now) {
  for (auto& [topic, line] : topics_)
    std::erase_if(line.sources,
                  [&](const auto& one) { return now - one.second.used > turn_memory; });
  std::erase_if(topics_, [&](const auto& one) {
    return one.second.waiting.empty() && now - one.second.last.used > turn_memory;
  });
}

} // namespace cafmq
