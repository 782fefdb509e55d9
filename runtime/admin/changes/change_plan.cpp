#include "runtime/admin/changes/change_plan.hpp"

#include <algorithm>

#include "messages/codec/digest.hpp"
#include "runtime/admin/admin_result.hpp"

namespace cafmq {

namespace {

/// A warning that counts something is the same warning with another number.
std::string without_numbers(std::string text) {
  std::erase_if(text, [](char one) { return (one >= '0' && one <= '9') || one == ','; });
  return text;
}

std::string digest_of_plan(const change_plan& plan) {
  std::string all;
  const auto add = [&](const std::string& text) {
    all.append(std::to_string(text.size())).append(":").append(text);
  };
  add(plan.summary);
  for (const auto& step : plan.steps) {
    add(step.subject);
    add(step.broker);
    add(step.field);
    add(step.follows_traffic ? std::string{} : step.before);
    add(step.follows_traffic ? std::string{} : step.after);
  }
  for (const auto& warning : plan.warnings)
    add(without_numbers(warning));
  for (const auto& [name, value] : plan.assumptions) {
    add(name);
    add(value);
  }
  return sha256_hex(all);
}

/// The request was sent, or may have been.
bool may_be_applied(errc code) {
  return code == errc::request_timeout || code == errc::outcome_unknown;
}

} // namespace

bool change_plan::has_loss() const {
  return std::ranges::any_of(losses, [](const plan_loss& one) { return one.count != 0; });
}

change_state change_result::state() const {
  const auto has = [&](change_state state) {
    return std::ranges::count(brokers, state, &broker_outcome::state) > 0;
  };
  const bool is_unknown = has(change_state::unknown) || (error && may_be_applied(error->code));
  const bool has_failed = has(change_state::not_done) || error.has_value();
  if (has(change_state::partly_done) || (has(change_state::done) && (is_unknown || has_failed)))
    return change_state::partly_done;
  if (is_unknown) return change_state::unknown;
  return has_failed ? change_state::not_done : change_state::done;
}

void change_result::add_failure(std::string broker, const failure& why) {
  // A connection that breaks during the request has the same code as one that never opened.
  const bool is_unknown = may_be_applied(why.code) || why.code == errc::broker_not_exist;
  brokers.push_back(
    {std::move(broker), is_unknown ? change_state::unknown : change_state::not_done, why.sentence});
}

plan_approval approval_of(const change_plan& plan) {
  plan_approval approval{digest_of_plan(plan), {}, plan.growing_losses};
  const auto add = [&](const std::string& key, std::int64_t count) {
    auto& limit = approval.losses[key];
    limit = count > INT64_MAX - limit ? INT64_MAX : limit + count;
  };
  for (const auto& loss : plan.losses) {
    const auto key = loss.kind + "\n" + loss.text;
    const bool is_open = !loss.count || loss.accuracy == count_accuracy::at_least;
    add(key, is_open ? INT64_MAX : *loss.count);
    for (const auto& [group, count] : loss.groups)
      add(std::string{key}.append("\n").append(group), count);
  }
  std::erase_if(approval.losses, [](const auto& one) { return one.second == 0; });
  return approval;
}

bool check_approval(const plan_approval& approved, change_plan& current) {
  const auto now = approval_of(current);
  if (now.digest != approved.digest) return false;
  current.growing_losses = approved.growing_losses;
  const bool is_covered = std::ranges::all_of(now.losses, [&](const auto& one) {
    const auto shown = approved.losses.find(one.first);
    return approved.growing_losses.contains(one.first)
           || (shown != approved.losses.end() && one.second <= shown->second);
  });
  if (is_covered) return true;
  for (const auto* seen : {&approved.losses, &now.losses})
    for (const auto& [key, count] : *seen)
      current.growing_losses.insert(key);
  return false;
}

void refuse_change(failure why) { throw refused{std::move(why)}; }

result<planned_change> plan_change(const change_planner& planner) {
  return result_of(std::cref(planner));
}

change_result apply_at_once(const planned_change& change) {
  auto outcome = result_of(std::cref(change.apply));
  if (outcome) return *std::move(outcome);
  return {.error = outcome.error()};
}

result<change_attempt> apply_change(const change_planner& planner, const plan_approval& approved) {
  auto change = plan_change(planner);
  if (!change) return change.error();
  if (!check_approval(approved, change->plan)) return change_attempt{std::move(change->plan), {}};
  auto outcome = apply_at_once(*change);
  return change_attempt{std::move(change->plan), std::move(outcome)};
}

} // namespace cafmq
