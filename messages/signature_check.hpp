#pragma once

#include <cstdint>

namespace cafmq {

/// Of an `access_request` in which a name server lets a broker check a client's signed request.
inline constexpr std::int32_t check_signature_code = 30'102;

} // namespace cafmq
