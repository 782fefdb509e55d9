#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "messages/admin/settings.hpp"
#include "messages/topic.hpp"

// Features that are accepted together, as Apache does, but then do not work
// fully. The commands' warnings, `doctor` and docs/limits.md all show this table.

namespace cafmq {

/// How a cluster uses a topic, or a broker.
struct feature_use {
  topic_config topic{};         ///< without a name: it is about the broker itself
  broker_settings settings{};   ///< of one of its masters
  std::size_t broker_names = 1; ///< that have the topic
  bool is_broadcast = false;    ///< by running consumers
  bool changes_queues = false;  ///< by a drain, or by the present command
};

struct feature_conflict {
  std::string_view features;
  std::string_view effect;
  std::string_view remedy;
  /// Null: it depends on clients or tools, so only the manual has it.
  bool (*applies)(const feature_use&) = nullptr;
};

std::span<const feature_conflict> feature_conflicts();
/// The Markdown table of the manual.
std::string feature_conflicts_table();

/// Collects the conflicts of a cluster, each with the topics or brokers that have it.
class conflict_findings {
public:
  struct finding {
    std::string what;
    std::string remedy;
  };

  void add(const feature_use& use, const broker_name& broker);
  std::vector<finding> all() const;

private:
  std::map<const feature_conflict*, std::set<std::string>> subjects_;
};

} // namespace cafmq
