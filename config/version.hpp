#pragma once

namespace cafmq {

/// The version of this build, as `cafmq --version` and the broker's status give it.
const char* version();

/// The first 12 digits of the Git commit that this build was made from, followed by "-dirty" if
/// tracked files differed from it. "unknown" if the sources came from neither Git nor its archive.
const char* build_commit();

} // namespace cafmq
