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

/// The part of a step that real processes cannot do; empty: none.
std::string needs_virtual_time(const step& what) {
  if (what.point) return "a step at a commit log event";
  return has_trait(what.what, step_trait::virtual_only) ? std::string{form_of(what.what).key} : "";
}

caf::error check(const story& of) {
  const std::string end = " only works in virtual time; omit --real";
  for (const auto& one : of.steps)
    if (const auto what = needs_virtual_time(one); !what.empty())
      return no_such_deed((one.line > 0 ? "line " + std::to_string(one.line) + ": " : "") + what
                          + end);
  for (const auto& one : of.clients)
    if (const auto* sender = std::get_if<sender_role>(&one.does);
        sender && sender->sends_per_key > 0)
      return no_such_deed("sendsPerKey of " + one.name + end);
  if (has_sdk_clients(of))
    return no_such_deed("a client with sdk is a model, and" + end
                        + R"(, or start the real client with "run")");
  for (const auto& one : of.clients)
    if (!one.imitates.empty()) return no_such_deed("imitates" + end);
  if (has_remoting_clients(of) && !of.has_route_push)
    return no_such_deed(R"("routePush": false)" + end);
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
    return guarded([&] { return played_->act(what); });
  }
  caf::error heal() override {
    return guarded([&] { return played_->heal(); });
  }
  last_look settle(std::chrono::milliseconds limit) override { return played_->settle(limit); }
  std::string master_of(const std::string& broker) override { return played_->master_of(broker); }
  void set_steps(std::vector<step> steps) override { played_->set_steps(std::move(steps)); }
  std::vector<verdict> check_applications(chronicle& run) override {
    return played_->check_applications(run);
  }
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
