#pragma once

#include <string>

#include "messages/copying.hpp"

namespace cafmq {

/// What becomes of a member's log when it begins to copy another one.
struct copy_plan {
  enum class how : std::uint8_t {
    go_on,        ///< behind what both have in common
    begin_anew,   ///< nothing of it is kept
    nothing_more, ///< catching up: the other one has nothing that is lacking here
    refuse,       ///< an operator must decide: `problem` says what to do
  };
  how next = how::refuse;
  std::string problem{};
};

/// `own` is this member's log, `other` the answer of the one that it wants to copy. `reigns`: there
/// are controllers, whose word is final; without them a master that has lost its disk must not take
/// the messages of its slaves with it.
copy_plan plan_copy(const log_extent& own, const followed_log& other, follow_mode mode,
                    bool reigns);

} // namespace cafmq
