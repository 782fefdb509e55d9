#pragma once

#include <string_view>

namespace cafmq::scenario {

/// What every report page carries, whatever the run: the look in CSS, the behaviour in JavaScript.
extern const std::string_view report_style;
extern const std::string_view report_script;

} // namespace cafmq::scenario
