#pragma once

#include <functional>

#include "messages/message_carrier.hpp"

namespace cafmq {

/// To an actor, from itself or from another thread: run this.
struct posted_task {
  std::function<void()> run;
};

/// Response: an empty one, when the job has run.
struct run_job {
  std::function<void()> job;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::posted_task)
CAFMQ_LOCAL_MESSAGE(cafmq::run_job)
