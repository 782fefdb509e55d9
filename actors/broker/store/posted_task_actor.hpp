#pragma once

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <functional>

#include "actors/broker/protocol/job_messages.hpp"
#include "actors/broker/store/tier/tier_cache.hpp"

namespace cafmq {

/// Posts to an actor for as long as this object lives. Its posters then hold no reference to the
/// actor any more, so they may outlive the actor system.
class task_mailbox {
public:
  explicit task_mailbox(caf::actor_addr owner) { shared_->owner = std::move(owner); }
  task_mailbox(const task_mailbox&) = delete;
  task_mailbox& operator=(const task_mailbox&) = delete;
  ~task_mailbox() {
    const std::lock_guard lock{shared_->mutex};
    shared_->owner = nullptr;
  }

  task_poster poster() const {
    return [to = shared_](std::function<void()> task) {
      const std::lock_guard lock{to->mutex};
      if (const auto owner = caf::actor_cast<caf::actor>(to->owner))
        caf::anon_send(owner, posted_task{std::move(task)});
    };
  }

private:
  struct address {
    std::recursive_mutex mutex; ///< the last reference to the actor may end in a poster
    caf::actor_addr owner;
  };
  std::shared_ptr<address> shared_ = std::make_shared<address>();
};

} // namespace cafmq
