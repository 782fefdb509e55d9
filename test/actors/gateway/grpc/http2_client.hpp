#pragma once

#include "runtime/testing/simulation/http2_client.hpp"

namespace cafmq::test {

using simulation::framed;
using simulation::http2_client;

} // namespace cafmq::test
