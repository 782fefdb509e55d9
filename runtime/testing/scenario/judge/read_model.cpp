#include "runtime/testing/scenario/judge/read_model.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "runtime/testing/scenario/judge/disturbances.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/replica_history.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

class read_model {
public:
  read_model(const story& of, const chronicle& run) : story_(of), run_(run), faults_(of, run) {
    std::map<std::string_view, const event*> sent, acknowledged;
    std::set<std::pair<std::string_view, std::string_view>> known;
    for (const auto& one : run.events) {
      if (one.what == happening::sent) sent.try_emplace(one.message, &one);
      if (one.what == happening::acknowledged && one.text.empty()) acknowledged[one.message] = &one;
      if (one.what != happening::begun || !sent.contains(one.message)) continue;
      const auto& consumer = std::get<member_role>(client(one.who).does);
      if (known.emplace(consumer.group, one.message).second && one.place.topic == consumer.topic)
        deliveries_.push_back({one, consumer, *sent.at(one.message)});
    }
    for (auto& one : deliveries_) {
      if (!acknowledged.contains(one.begun.message)) continue;
      // Such a message enters its queue only at its commit or its time.
      const auto& sender = std::get<sender_role>(client(one.sent.who).does);
      const bool is_deferred = sender.transactions || sender.delay > 0s || sender.delay_level > 0;
      one.stored_by = is_deferred ? one.begun.at : acknowledged.at(one.begun.message)->at;
    }
  }

  /// Earlier messages may be on their way to the listener.
  verdict pauses() const {
    finding wrong;
    for (const auto& pause : in_force({deed::pause, deed::resume}))
      for (const auto& one : deliveries_) {
        if (pause.by.what != deed::pause || one.to.group != pause.group
            || !pause.covers(one.sent.at))
          continue;
        wrong.examine();
        if (one.begun.at < pause.until) report(wrong, one, "although it was paused");
      }
    return wrong.as("a paused group gets nothing");
  }

  /// A bucket begins with the tokens of a second at most, and each master has its own.
  verdict rates() const {
    finding wrong;
    std::set<std::string_view> limited;
    for (const auto& limit : in_force({deed::limit})) {
      if (limit.by.amount == 0 || !limited.insert(limit.group).second || !is_first_limit(limit))
        continue;
      std::map<std::string_view, std::int64_t> counts;
      for (const auto& one : deliveries_) {
        if (one.to.group != limit.group || !limit.covers(one.sent.at) || one.begun.at >= limit.until
            || (has_step(story_, {deed::skip}) && one.begun.at >= first(deed::skip)))
          continue;
        wrong.examine();
        const auto time =
          one.begun.at - limit.by.at + 1s * (1 + takeovers(limit.by.at, one.begun.at));
        if (++counts[one.begun.place.broker] > 1 + limit.by.amount * time / 1s)
          report(wrong, one,
                 "beyond its limit of " + std::to_string(limit.by.amount) + " per second");
      }
    }
    return wrong.as("a group stays within its rate limit");
  }

  /// A lane of 0 % and a closed one get nothing. One of 100 % gets all that it subscribes to.
  verdict lanes() const {
    finding wrong;
    for (const auto& rule : in_force({deed::set_lane, deed::close_lane})) {
      const auto& lane = first_consumer(rule.group);
      const auto percent = rule.by.what == deed::set_lane ? rule.by.amount : 0;
      for (const auto& one : deliveries_) {
        // A master that fails may not have begun the rule's period yet.
        if (!rule.covers(one.sent.at) || !rule.covers(one.stored_by)
            || faults_.concern({}, rule.by.at, one.stored_by))
          continue;
        const bool is_for_lane = percent == 100 && !may_hand_over(lane, one);
        if (one.to.group != rule.group && (one.to.group != lane.lane_of || !is_for_lane)) continue;
        wrong.examine();
        if (one.to.group == rule.group ? percent == 0 : is_for_lane)
          report(wrong, one,
                 "although lane " + lane.group + " had " + std::to_string(percent) + " %");
      }
    }
    return wrong.as("a lane gets its share");
  }

  /// Of two messages on one broker, the higher one is not asked for after the lower one has come
  /// to a member that selects both.
  verdict priorities() const {
    finding wrong;
    for (const auto& low : deliveries_) {
      if (client(low.begun.who).sdk.empty() || type_of_topic(story_, low.to.topic) != "PRIORITY")
        continue;
      for (const auto& high : deliveries_) {
        if (high.to.group != low.to.group || high.begun.place.broker != low.begun.place.broker
            || high.begun.place.queue <= low.begun.place.queue || high.stored_by >= low.asked_at()
            || client(high.begun.who).sdk.empty()
            || !subscribes_to(low.to, std::get<sender_role>(client(high.sent.who).does),
                              number_of(high.begun.message))
            || high.begun.attempt > 1 // the group has received it before, and let it expire
            || faults_.interrupt(consumers_of(story_, low.to.group), high.sent.at, high.begun.at))
          continue;
        wrong.examine();
        if (high.asked_at() > low.begun.at)
          report(wrong, low, "before " + high.begun.message + ", which has a higher priority");
      }
    }
    return wrong.as("the highest priority comes first");
  }

  verdict refusals() const {
    finding wrong;
    for (const auto& one : run_.events) {
      if (one.what != happening::step_done || one.step < 0
          || story_.steps[static_cast<std::size_t>(one.step)].what != deed::drain)
        continue;
      wrong.examine(one.tag == event_tag::drain_refused ? 1 : 0);
      if (!reports_failed_step(one))
        wrong.add(one.at, one.who,
                  [&] { return one.who + " has a static topic, and was drained"; });
    }
    return wrong.as("what cannot work together is refused");
  }

private:
  /// The first one of a message to a group, unless that was a retry.
  struct first_delivery {
    const event& begun;
    const member_role& to;
    const event& sent;
    story_time stored_by = story_time::max();

    story_time asked_at() const { return begun.at - begun.waited; }
  };

  /// From when all masters have confirmed a step, until the next one about the same setting.
  struct group_setting {
    const step& by;
    std::string_view group;
    story_time from;
    story_time until;

    bool covers(story_time time) const { return from < time && time < until; }
  };

  std::vector<group_setting> in_force(std::initializer_list<deed> kinds) const {
    const auto is_of_kind = [&](const step& one) {
      return std::ranges::count(kinds, one.what) > 0;
    };
    const replica_history replicas{story_, run_};
    std::vector<group_setting> result;
    for (const auto& one : run_.events) {
      if (one.tag != event_tag::step_confirmed || one.step < 0) continue;
      const auto own = story_.steps.begin() + one.step;
      const auto next = std::find_if(own + 1, story_.steps.end(), [&](const step& later) {
        return is_of_kind(later) && std::ranges::count(later.who, one.who) > 0;
      });
      auto until = next == story_.steps.end() ? run_.ended : next->at;
      // A forced move discards what only the old site has confirmed.
      for (const auto& move : replicas.forced_moves())
        if (applies(allowance::forced_site, story_) && move.copied <= one.at
            && one.at <= command_end(move.by, story_, run_))
          until = std::min(until, move.by.at);
      if (is_of_kind(*own)) result.push_back({*own, one.who, one.at, until});
    }
    return result;
  }

  /// Under an earlier limit, a consumer may have saved for a whole batch.
  bool is_first_limit(const group_setting& limit) const {
    return std::none_of(story_.steps.data(), &limit.by, [&](const step& one) {
      return one.what == deed::limit && std::ranges::count(one.who, limit.group) > 0;
    });
  }

  /// Whether the parent may get this message of a lane, as docs/consuming.md lists it.
  bool may_hand_over(const member_role& lane, const first_delivery& one) const {
    constexpr auto absence = 5min;
    const auto is_other = [&](const client_role& it) {
      const auto* other = std::get_if<member_role>(&it.does);
      return other != nullptr && other->lane_of == lane.lane_of && other->group != lane.group;
    };
    const auto ends_period = [&](const step& it) {
      return it.at <= one.begun.at
             && (it.what == deed::close_lane || it.what == deed::replay || it.what == deed::skip);
    };
    const bool may_be_narrower = // until the broker knows the parent's filter
      expects_order(story_, client(consumers_of(story_, lane.group).front()))
      && subscription_of(lane) != subscription{{lane.topic}};
    return may_be_narrower || !lane.lane_filter.empty()
           || subscription_of(lane) != subscription_of(first_consumer(lane.lane_of))
           || one.begun.at > absence || std::ranges::any_of(story_.clients, is_other)
           || std::ranges::any_of(story_.steps, ends_period);
  }

  story_time first(deed what) const {
    return std::ranges::find(story_.steps, what, &step::what)->at;
  }

  std::int64_t takeovers(story_time from, story_time to) const {
    return std::ranges::count_if(run_.events, [&](const event& one) {
      return one.at >= from && one.at <= to
             && (one.what == happening::leads || one.what == happening::stands_in
                 || (one.what == happening::started && !broker_name_of(story_, one.who).empty()));
    });
  }

  const client_role& client(std::string_view name) const {
    return *std::ranges::find(story_.clients, name, &client_role::name);
  }
  const member_role& first_consumer(std::string_view group) const {
    return std::get<member_role>(client(consumers_of(story_, group).front()).does);
  }

  static void report(finding& to, const first_delivery& one, const std::string& why) {
    to.add(one.begun.at, one.begun.who, [&] {
      return one.to.group + " got message " + one.begun.message + " at " + moment_text(one.begun.at)
             + ", " + why;
    });
  }

  const story& story_;
  const chronicle& run_;
  disturbances faults_;
  std::vector<first_delivery> deliveries_;
};

} // namespace

std::vector<verdict> model_verdicts(const story& of, const chronicle& run) {
  const bool has_priorities = std::ranges::count(of.topics, "PRIORITY", &topic_role::type) > 0;
  const bool drains_static =
    has_step(of, {deed::drain}) && std::ranges::any_of(of.topics, [](const topic_role& one) {
      return one.is_static && one.brokers.empty();
    });
  std::vector<verdict> result;
  if (!has_priorities && !drains_static
      && !has_step(of, {deed::pause, deed::limit, deed::set_lane}))
    return result;
  const read_model model{of, run};
  if (has_step(of, {deed::pause})) result.push_back(model.pauses());
  if (has_step(of, {deed::limit})) result.push_back(model.rates());
  if (has_step(of, {deed::set_lane})) result.push_back(model.lanes());
  if (has_priorities) result.push_back(model.priorities());
  if (drains_static) result.push_back(model.refusals());
  return result;
}

} // namespace cafmq::scenario
