#pragma once

#include <caf/error.hpp>
#include <memory>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// Where a story is played: on virtual time in this process, or with real processes.
class stage {
public:
  virtual ~stage() = default;

  /// Starts what is there from the beginning; the story's time begins when all of it is ready.
  /// Errors here and below: one sentence, also for what this stage cannot do.
  virtual caf::error open(const story& of) = 0;
  virtual story_time now() const = 0;
  /// Lets time pass up to `time`.
  virtual void pass_until(story_time time) = 0;
  /// Does a step now, or, where it has a point, as soon as its broker comes there.
  virtual caf::error act(const step& what) = 0;
  /// The replica that is the master of a broker name now; empty: none that runs and is not frozen.
  virtual std::string master_of(const std::string& broker) = 0;
  /// Replaces the scenario's steps, when more of their targets are known. Those done stay the same.
  virtual void set_steps(std::vector<step> steps) = 0;
  /// Takes all faults back: dead, frozen and stopped processes run again, disks have room, links
  /// work. Senders begin nothing new.
  virtual caf::error heal() = 0;
  /// Lets time pass until all sends have ended and all groups have consumed everything, for `limit`
  /// at most, and looks at what the brokers hold then.
  virtual last_look settle(std::chrono::milliseconds limit) = 0;
  /// What every broker, queue, group and client holds now, for people.
  virtual std::string describe() = 0;
  /// What happened since the last call, by time.
  virtual std::vector<event> take_events() = 0;
  /// Judges the users' programs after the run, and adds their output to it.
  virtual std::vector<verdict> check_applications(chronicle&) { return {}; }
  virtual std::uint64_t trace() const { return 0; }
};

} // namespace cafmq::scenario
