#pragma once

#include <string>
#include <vector>

#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/admin/site_promotion.hpp"

namespace cafmq {

struct site_request {
  std::string site;
  bool is_forced = false;
  bool lowers_quorum = false;
};

/// `move` is what `prepare_site_move` has returned for this request.
planned_change plan_site_move(const site_request& request, administration::prepared_site_move move);

/// What would become of one broker name, in a line.
std::string expectation_text(const administration::site_move_report& one, const std::string& site);

} // namespace cafmq
