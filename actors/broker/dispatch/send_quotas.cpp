#include "actors/broker/dispatch/send_quotas.hpp"

#include <algorithm>
#include <cassert>

#include "messages/errors.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::nanoseconds bucket_span = std::chrono::seconds{1};

/// How long `rate` takes for `amount`, rounded up.
std::chrono::nanoseconds refill_time(std::int64_t amount, std::int64_t rate) {
  assert(amount < std::int64_t{1} << 33); // `check_send` limits a batch
  const auto scaled = amount * bucket_span.count();
  return std::chrono::nanoseconds{scaled / rate + (scaled % rate > 0 ? 1 : 0)};
}

} // namespace

void send_quotas::configure(const broker_config& config) {
  for (auto& one : quotas_) {
    if (one.text == config.*one.setting) continue;
    one.text = config.*one.setting;
    one.rates = quota_list::parse(one.text).value_or(quota_list{});
    one.full_at.clear();
  }
}

caf::error send_quotas::check(const send_cost& cost, time_point now) const {
  for (const auto& one : quotas_) {
    const auto name = cost.*one.name;
    const auto bucket = one.full_at.find(name);
    if (bucket == one.full_at.end() || bucket->second < now + bucket_span) continue;
    return make_quota_error(std::string{one.subject} + " " + std::string{name} + " is limited to "
                            + std::to_string(one.rates.rate_of(name)) + " " + one.unit
                            + "; nothing was stored, try again later");
  }
  return {};
}

void send_quotas::charge(const send_cost& cost, time_point now) {
  const bool forgets = now - forgotten_at_ >= bucket_span;
  if (forgets) forgotten_at_ = now;
  for (auto& one : quotas_) {
    if (forgets) std::erase_if(one.full_at, [&](const auto& known) { return known.second <= now; });
    const auto name = cost.*one.name;
    const auto rate = name.empty() ? 0 : one.rates.rate_of(name);
    if (rate == 0) continue;
    auto bucket = one.full_at.find(name);
    if (bucket == one.full_at.end()) bucket = one.full_at.emplace(name, now).first;
    bucket->second = std::max(bucket->second, now) + refill_time(cost.*one.amount, rate);
  }
}

} // namespace cafmq
