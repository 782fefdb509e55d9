#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/client/result.hpp"

// Every change of a cluster is planned, shown, and then applied. See docs/internals/changes.md.

namespace cafmq {

/// One value that would change. Values that stay are not listed.
struct plan_step {
  std::string subject{}; ///< "topic orders"
  std::string broker{};  ///< empty: the whole cluster
  std::string field{};   ///< "read queues"; empty: the subject itself is created or deleted
  std::string before{};  ///< empty: none. Never a secret
  std::string after{};   ///< likewise
  /// The values change with ordinary traffic, so other values do not outdate the plan.
  bool follows_traffic = false;
  std::string effect{}; ///< explains `after`: "2,028 redelivered"
};

enum class count_accuracy : std::uint8_t { exact, at_least, at_most };

/// Something that the change takes away. One with a count of zero is not shown.
struct plan_loss {
  std::string kind{};                  ///< for programs: "unread", "stored", "dead-letters"
  std::string text{};                  ///< follows the count: "unread messages will be deleted"
  std::optional<std::int64_t> count{}; ///< nullopt: unknown
  count_accuracy accuracy = count_accuracy::exact;
  std::map<std::string, std::int64_t> groups{}; ///< how many each consumer group loses
  /// Ends the sentence, such as why the count is unknown. It may change without outdating the plan.
  std::string detail{};
};

struct change_plan {
  std::string summary{};          ///< "delete topic orders"
  std::vector<plan_step> steps{}; ///< empty: there is nothing to change
  std::vector<plan_loss> losses{};
  std::vector<std::string> warnings{};
  /// State that the change depends on, besides the values in `steps`.
  std::map<std::string, std::string> assumptions{};
  /// The user must confirm it even without a loss, because a warning is serious.
  bool is_dangerous = false;
  /// Set by `apply_change`: losses that the user has seen, and that may grow from now on.
  std::set<std::string> growing_losses{};
  /// For --dry-run --json, if the command has objects of its own.
  std::vector<std::string> json_lines{};

  bool has_loss() const;
  bool needs_confirmation() const { return is_dangerous || has_loss(); }
};

enum class change_state : std::uint8_t {
  done,
  partly_done, ///< of a broker: it has begun, and is not complete
  unknown,     ///< no response; it may have been applied
  not_done,
};

struct broker_outcome {
  std::string broker{};
  change_state state = change_state::done;
  std::string detail{}; ///< unless it is done: a sentence with the reason, and what to do
};

struct change_result {
  std::vector<broker_outcome> brokers{}; ///< empty: it is not a change of single brokers
  std::string text{};                    ///< what was done, in lines for people
  std::vector<std::string> json_lines{}; ///< the same for --json
  std::vector<std::string> notes{};      ///< sentences for standard error; they are not failures
  std::optional<failure> error{};        ///< it stopped there; chooses the exit code
  std::string link{};                    ///< a page of the console: "#/message?id=..."
  /// It is partly done, and the brokers finish it without the user. That is not a failure.
  bool completes_by_itself = false;

  change_state state() const;
  /// Records a broker's error: unknown if it may have applied the change, else not done.
  void add_failure(std::string broker, const failure& why);
};

/// A plan, and the function that does exactly that. Both may throw `refused`.
struct planned_change {
  change_plan plan;
  std::function<change_result()> apply;
};

/// Reads the state of the cluster, and changes nothing. Throws `refused` for an impossible change.
using change_planner = std::function<planned_change()>;

/// What a user has agreed to.
struct plan_approval {
  std::string digest{};                         ///< of the steps, warnings and assumptions
  std::map<std::string, std::int64_t> losses{}; ///< the upper limit of each
  std::set<std::string> growing_losses{};
};

plan_approval approval_of(const change_plan& plan);

/// Whether `current` does what was approved, and loses no more. If only its losses have grown,
/// `current` is marked so that they may grow further: a live topic can be deleted at the second
/// confirmation.
bool check_approval(const plan_approval& approved, change_plan& current);

struct change_attempt {
  change_plan plan;                    ///< as of now
  std::optional<change_result> result; ///< nullopt: the state has moved on; nothing was changed
};

/// Runs the planner, with its refusal as a value.
result<planned_change> plan_change(const change_planner& planner);

/// Plans again, and applies the change only if the approval still covers it.
result<change_attempt> apply_change(const change_planner& planner, const plan_approval& approved);

/// Applies a plan that was made just now, and that nobody was asked about.
change_result apply_at_once(const planned_change& change);

[[noreturn]] void refuse_change(failure why);

/// For planners: the value, or its failure as `refused`.
template <class T>
T value_or_refuse(result<T> outcome) {
  if (!outcome) refuse_change(outcome.error());
  return *std::move(outcome);
}

} // namespace cafmq
