#include "runtime/testing/scenario/real/real_stage.hpp"

#include <filesystem>

#include "messages/errors.hpp"
#include "runtime/system/own_program.hpp"
#include "runtime/testing/scenario/real/performance.hpp"
#include "runtime/testing/scenario/real/work_folder.hpp"
#include "runtime/testing/scenario/story_keys.hpp"

namespace cafmq::scenario {

namespace {

namespace fs = std::filesystem;

caf::error no_such_deed(std::string why) {
  return make_error(errc::invalid_parameter, std::move(why));
}

/// Why real processes cannot do a step; empty: they can.
std::string needs_virtual_time(const step& what) {
  const std::string end = " only works in virtual time; omit --real";
  if (what.point) return "a step at a commit log event" + end;
  switch (what.what) {
    case deed::power_cut: return "powerCut" + end;
    case deed::fill_disk: return "fillDisk" + end;
    case deed::free_disk: return "freeDisk" + end;
    case deed::slow_disk: return "slowDisk" + end;
    case deed::stall_disk: return "stallDisk" + end;
    case deed::fail_tier: return "failTier" + end;
    case deed::slow_tier: return "slowTier" + end;
    case deed::misplace_tier:
    case deed::lose_object:
    case deed::corrupt_object:
    case deed::run_copy:
    case deed::mistype_retention: return std::string{form_of(what.what).key} + end;
    case deed::move_clock: return "moveClock" + end;
    default: return what.what >= deed::skip ? std::string{form_of(what.what).key} + end : "";
  }
}

caf::error check(const story& of) {
  if (of.controllers > 0 || broker_names(of).size() < of.brokers.size())
    return no_such_deed("slaves and controllers only work in virtual time; omit --real");
  const auto has_message_groups = [](const client_role& one) {
    const auto* sender = std::get_if<sender_role>(&one.does);
    return sender != nullptr && sender->message_groups > 0;
  };
  if (has_sdk_clients(of) || std::ranges::any_of(of.clients, has_message_groups)
      || std::ranges::any_of(of.topics, [](const topic_role& one) { return !one.type.empty(); }))
    return no_such_deed("sdk, messageGroups and type only work in virtual time; omit --real");
  if (has_lanes(of)) return no_such_deed("lanes only work in virtual time; omit --real");
  if (of.has_users || has_step(of, {deed::pause, deed::resume, deed::limit})
      || std::ranges::any_of(of.topics, &topic_role::is_static))
    return no_such_deed("users, static, pause and limit only work in virtual time; omit --real");
  if (of.proxies) return no_such_deed("proxies only work in virtual time; omit --real");
  for (const auto& one : of.steps)
    if (const auto why = needs_virtual_time(one); !why.empty())
      return no_such_deed((one.line > 0 ? "line " + std::to_string(one.line) + ": " : "") + why);
  if (!std::ranges::all_of(values_of(of, "tieredStoreFilePath"), &std::string::empty)
      || std::ranges::any_of(of.topics, &topic_role::is_compacted))
    return no_such_deed("tiers and compacted topics only work in virtual time; omit --real");
  if (is_long_running(of))
    return no_such_deed(
      "delayLevel, undecided, reusesId and rejectsEvery only work in virtual time; omit --real");
  return {};
}

class real_stage final : public stage {
public:
  explicit real_stage(const real_stage_options& options)
      : folder_(options.folder), where_{folder_.path(),
                                        options.program.empty()
                                          ? fs::weakly_canonical(own_program()).string()
                                          : options.program,
                                        options.is_stopped} {}

  caf::error open(const story& of) override {
    if (auto why = check(of)) return why;
    return guarded([&] {
      played_ = std::make_unique<performance>(of, where_);
      return played_->open();
    });
  }
  story_time now() const override { return played_->now(); }
  void pass_until(story_time time) override { played_->pass_until(time); }
  caf::error act(const step& what) override {
    if (const auto why = needs_virtual_time(what); !why.empty()) return no_such_deed(why);
    return guarded([&] { return played_->act(what); });
  }
  caf::error heal() override {
    return guarded([&] { return played_->heal(); });
  }
  last_look settle(std::chrono::milliseconds limit) override { return played_->settle(limit); }
  std::string describe() override { return played_->describe(); }
  std::vector<event> take_events() override { return played_->take_events(); }

private:
  /// The system may refuse a process or a socket.
  template <class Action>
  static caf::error guarded(const Action& action) {
    try {
      return action();
    } catch (const story_stopped&) {
      throw;
    } catch (const std::exception& problem) {
      return make_error(errc::io_error, problem.what());
    }
  }

  work_folder folder_; // outlives the processes
  story_folder where_;
  std::unique_ptr<performance> played_;
};

} // namespace

std::unique_ptr<stage> make_real_stage(real_stage_options options) {
  return std::make_unique<real_stage>(options);
}

} // namespace cafmq::scenario
