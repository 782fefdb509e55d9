#pragma once

#include <cstdint>
#include <optional>

#include "messages/access.hpp"

namespace cafmq {

/// The policy that says what `known` says, except for the actions that `named` decides. A user has
/// one policy per resource, so this is nullopt if the other actions have another decision or other
/// source addresses.
std::optional<access_entry> merged_policy(const access_entry& known, const access_entry& named);

/// The part of `known` that `named` says nothing about; it may have no actions.
access_entry unnamed_part(access_entry known, const access_entry& named);

} // namespace cafmq
