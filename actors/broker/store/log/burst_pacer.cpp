#include "actors/broker/store/log/burst_pacer.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace cafmq {

namespace {

using namespace std::chrono_literals;

constexpr auto reference_length = 100ms;
/// Then the reference is measured again, because the senders may have changed.
constexpr auto waiting_length = 2s;
constexpr auto trial_pause_max = 10'000ms;
/// A log is busy if its bursts follow each other more closely, on average.
constexpr auto busy_gap = 1ms;
constexpr auto idle_gap = 20ms;
constexpr double rate_share_min = 0.95;
constexpr std::int64_t checked_bursts_min = 16;

} // namespace

bool burst_pacer::open_burst(time_point now) {
  const auto length = now - phase_.start;
  const bool was_idle = now - std::exchange(last_burst_, now) > idle_gap;
  if (!is_waiting_) {
    if (length >= reference_length)
      begin_phase(now, !was_idle && now >= next_trial_ && phase_.bursts >= length / busy_gap);
  } else if (was_idle) {
    begin_phase(now, false);
  } else if (is_waiting_useless(now)) {
    pause_ = std::min(2 * pause_ + reference_length, trial_pause_max);
    next_trial_ = now + pause_;
    begin_phase(now, false);
  } else if (length >= waiting_length) {
    pause_ = {};
    begin_phase(now, false);
  }
  ++phase_.bursts;
  return is_waiting_;
}

/// Independent requests arrive as a Poisson process, so their count may be three standard
/// deviations too low by chance.
bool burst_pacer::is_waiting_useless(time_point now) const {
  if (phase_.bursts >= checked_bursts_min && 2 * phase_.requests < 3 * phase_.bursts) return true;
  const auto lengths =
    std::chrono::duration<double>{now - phase_.start} / (phase_.start - reference_.start);
  const auto requests = lengths * static_cast<double>(reference_.requests);
  const auto messages = lengths * static_cast<double>(reference_.messages);
  return requests > 0
         && static_cast<double>(phase_.messages)
              < messages * (rate_share_min - 3 / std::sqrt(requests));
}

void burst_pacer::begin_phase(time_point now, bool is_waiting) {
  reference_ = std::exchange(phase_, {now});
  is_waiting_ = is_waiting;
}

} // namespace cafmq
