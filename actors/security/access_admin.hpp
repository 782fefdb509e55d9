#pragma once

#include "messages/access.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

access_request access_request_of(const remoting::command& request);

/// Does what the request says. `made` are the users that tools have made; `others` are those of a
/// file, which only its editor changes.
access_answer administer(access_list& made, const access_list& others,
                         const access_request& request);

/// All users together. Those of the file come first.
access_list joined(const access_list& made, const access_list& others);

} // namespace cafmq::gateway
