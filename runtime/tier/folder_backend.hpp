#pragma once

#include <memory>

#include "runtime/tier/tier_backend.hpp"

namespace cafmq {

/// A tier in a folder, which several machines may share. While `root` is missing every call fails
/// but `prepare`, so that an unmounted volume does not look like an empty tier.
std::shared_ptr<tier_backend> make_folder_backend(std::string root);

} // namespace cafmq
