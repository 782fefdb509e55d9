#include "runtime/testing/scenario/traffic/program_pauses.hpp"

#include <algorithm>
#include <deque>
#include <optional>

#include "runtime/testing/scenario/traffic/program_sends.hpp"

namespace cafmq::scenario {

namespace {

class pause_meter {
public:
  pause_meter(std::string_view program, const disturbances& faults)
      : program_{program}, faults_(faults) {}

  void connect(story_time at) { connected_ = connected_.value_or(at); }

  void send(const client_call& call, story_time born, story_time at) {
    if (!has_sent_) since_ = blocked_since(at);
    // Without a fault, the wait of a process for its first connections is no pause.
    const auto begun =
      std::clamp(call.born == 0 || !has_sent_ ? at : born, std::min(idle_since_, at), at);
    if (!since_ && has_sent_) rests_.push_back(begun - idle_since_);
    if (rests_.size() > rests_max) rests_.pop_front();
    since_ = std::min(since_.value_or(begun), begun);
    open_.push_back(&call);
    has_sent_ = true;
  }

  /// An earlier send that is still open has probably timed out.
  void acknowledge(const client_call& call, story_time at) {
    end_pause(at);
    if (const auto found = std::ranges::find(open_, &call); found != open_.end())
      open_.erase(open_.begin(), std::next(found));
    if (!open_.empty()) since_ = at;
  }

  void fail(const client_call& call) { std::erase(open_, &call); }

  void disconnect(story_time at) {
    if (since_ || rests_.empty()) return;
    const auto rest = std::ranges::max(rests_);
    if (at <= idle_since_ + 2 * rest) since_ = std::max(at, idle_since_ + rest);
  }

  /// While it is dead or frozen, the cluster owes it nothing.
  void interrupt(story_time at, bool has_run) {
    if (!has_run)
      since_.reset();
    else if (is_running_ && !has_sent_ && faults_.concern({}, at, at))
      since_ = blocked_since(at);
    end_pause(at);
    open_.clear();
    has_sent_ = false;
    is_running_ = !has_run;
    connected_.reset();
  }

  send_pause longest() const { return longest_; }

private:
  static constexpr std::size_t rests_max = 16;

  /// Since when a fault may have kept the first send of this process from the relay.
  std::optional<story_time> blocked_since(story_time at) const {
    constexpr std::chrono::seconds connecting_time{1};
    const auto started = idle_since_ + story_time{1}; // its own fault has ended
    const auto first = std::max(connected_.value_or(at), started);
    if (connected_ && faults_.concern(program_, first, std::min(at, first + connecting_time)))
      return first;
    if (faults_.concern(program_, started, started)) return started; // it could not even connect
    return std::nullopt;
  }

  void end_pause(story_time at) {
    if (since_ && at - *since_ > longest_.length) longest_ = {*since_, at - *since_};
    since_.reset();
    idle_since_ = at;
  }

  std::vector<std::string_view> program_;
  const disturbances& faults_;
  std::optional<story_time> since_;     ///< it waits
  std::optional<story_time> connected_; ///< first, since its start
  bool is_running_ = true;
  story_time idle_since_{0};
  std::deque<const client_call*> open_;
  std::deque<story_time> rests_; ///< between an acknowledgement and the next send
  bool has_sent_ = false;        ///< since its start
  send_pause longest_;
};

} // namespace

std::map<std::string, send_pause> longest_pauses(const std::vector<call_moment>& timeline,
                                                 const run_clock& clock, story_time end,
                                                 const disturbances& faults) {
  std::map<std::string_view, pause_meter> meters;
  const auto meter_of = [&](std::string_view program) -> pause_meter& {
    return meters.try_emplace(program, program, faults).first->second;
  };
  std::map<std::string, send_pause> pauses;
  for (const auto& [at, call, is_response, life] : timeline) {
    if (life != nullptr) {
      meter_of(life->who).interrupt(at, life->what != happening::started
                                          && life->what != happening::thawed);
    } else if (call->what == client_call::kind::connected) {
      meter_of(call->program).connect(at);
    } else if (call->what == client_call::kind::disconnected) {
      meter_of(call->program).disconnect(at);
    } else if (is_application_send(*call) && !call->is_oneway) {
      auto& meter = meter_of(call->program);
      pauses.try_emplace(call->program);
      if (!is_response)
        meter.send(*call, clock.of_wall(call->born), at);
      else if (call->outcome == client_call::result::succeeded)
        meter.acknowledge(*call, at);
      else
        meter.fail(*call);
    }
  }
  for (auto& [program, pause] : pauses) {
    meter_of(program).interrupt(end, true);
    pause = meter_of(program).longest();
  }
  return pauses;
}

} // namespace cafmq::scenario
