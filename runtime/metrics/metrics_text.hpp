#pragma once

#include <string>

#include "runtime/metrics/node_figures.hpp"

namespace cafmq::web {

/// The figures of a node for Prometheus. Names and labels are RocketMQ 5's where it has one, so
/// that its dashboards go on to work; those that begin with cafmq_ are ours.
std::string metrics_text(const node_figures& figures, wall_time_ms now);

} // namespace cafmq::web
