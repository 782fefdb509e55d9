#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "config/config_fault.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// Goes through the steps of a story in their order and finds those that certainly cannot be done:
/// a thaw of what is not frozen, a change of a topic that is not there. After a step at a moment in
/// a broker's work nothing is certain of what it touches. The caller checks the names.
class step_course {
public:
  step_course(const story& of, std::vector<config_fault>& faults);
  void run();
  /// The next step, which must outlive it. `path` names it in faults.
  void take(const step& what, const std::string& path);
  /// Those of its targets to which the step could be done next.
  std::vector<std::string> possible_targets(const step& what) const;
  bool is_running(const std::string& name) const {
    return processes_.at(name).is == state::running;
  }

private:
  enum class state : std::uint8_t {
    running,
    frozen,
    dead,
    unsure, ///< a step at a moment may have changed it
  };
  struct life {
    state is = state::running;
    const step* since = nullptr; ///< the step that made it so; nullptr: so from the beginning
    bool has_backup = false;
  };

  void follow(const step& what, const std::string& path);
  void follow_topic(const step& what, const std::string& path);
  /// Why `name` cannot have this done to it; empty: it can.
  static std::string objection(const step& what, const std::string& name, const life& now);

  const story& of_;
  std::vector<config_fault>& faults_;
  std::map<std::string, life> processes_;
  std::map<std::string, life> topics_; ///< running: it is there
};

} // namespace cafmq::scenario
