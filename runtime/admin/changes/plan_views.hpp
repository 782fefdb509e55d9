#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/admin/changes/change_plan.hpp"

// Plans and results as text and as JSON. The terminal and the console show the same sentences.

namespace cafmq {

/// "done", "partly-done", "unknown" or "not-done".
const char* name_of(change_state state);

/// "30 unread messages will be deleted: 30 of group billing".
std::string loss_text(const plan_loss& loss);

/// A sentence for each loss, and then the warnings.
std::vector<std::string> cautions_of(const change_plan& plan);

/// The summary and a table of the steps.
std::string steps_text(const change_plan& plan);

/// Unless it is done: a sentence for each broker that lacks the change, and one for the whole.
std::vector<std::string> problems_of(const change_result& outcome);

std::string json_of(const change_plan& plan);
std::string json_of(const change_result& outcome);

/// For a browser, which returns it unread.
std::string approval_token(const plan_approval& approval);
/// nullopt: it is malformed.
std::optional<plan_approval> parse_approval_token(std::string_view token);

} // namespace cafmq
