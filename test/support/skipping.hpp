#pragma once

#include <string_view>

namespace cafmq::test {

/// The running test lacks a privilege. Such tests belong to the suite "privileged", which CTest
/// runs separately and then reports as skipped. Any other test that calls this fails.
void skip(std::string_view why);

} // namespace cafmq::test
