#include "actors/client/simple_consumer/receive_course.hpp"

#include <algorithm>
#include <utility>

namespace cafmq {

namespace {

/// After an error; a broker that is away is soon missing among the sources.
constexpr std::chrono::milliseconds rest_after_error{100};
/// A broker that has not answered by then may be frozen: the next one is asked as well.
constexpr std::chrono::milliseconds patience{200};

} // namespace

void receive_course::adopt(std::vector<source> open, time_point now) {
  open_ = std::move(open);
  patient_until_ = now + patience;
}

std::vector<receive_course::question> receive_course::next(const std::vector<source>& sources,
                                                           time_point now) {
  if (sources.empty() && now >= until_) is_first_round_ = false; // nobody was there
  if (sources.empty() || now < rests_until_) return {};
  const auto is_new = [](const std::vector<source>& known) {
    return [&](const source& one) { return std::ranges::count(known, one) == 0; };
  };
  if (is_first_round_) {
    if (!open_.empty() && now < patient_until_) return {};
    const auto is_due = [&](const source& one) {
      return is_new(asked_)(one) && is_new(open_)(one);
    };
    if (const auto next = std::ranges::find_if(sources, is_due); next != sources.end()) {
      asked_.push_back(*next);
      open_.push_back(*next);
      patient_until_ = now + patience;
      return {{*next, {}}};
    }
    is_first_round_ = false;
  }
  const auto rest = std::chrono::ceil<std::chrono::milliseconds>(until_ - now);
  if (rest.count() <= 0) return {};
  std::vector<question> all;
  for (const auto& one : sources)
    if (is_new(open_)(one)) all.push_back({one, rest});
  for (const auto& one : all)
    open_.push_back(one.to);
  return all;
}

bool receive_course::is_over(time_point now) const {
  return now >= until_ && !is_first_round_ && (open_.empty() || now >= patient_until_);
}

void receive_course::came_empty(const source& from) {
  std::erase(open_, from);
  has_heard_ = true;
}

void receive_course::failed(const source& from, caf::error why, time_point now) {
  std::erase(open_, from);
  if (why) problems_[from.broker] = std::move(why);
  if (!is_first_round_) rests_until_ = now + rest_after_error;
}

void receive_course::reconnected(const broker_name& broker) {
  problems_.erase(broker);
  std::erase_if(asked_, [&](const source& one) { return one.broker == broker; });
}

caf::error receive_course::problem() const {
  return has_heard_ || problems_.empty() ? caf::error{} : problems_.begin()->second;
}

} // namespace cafmq
