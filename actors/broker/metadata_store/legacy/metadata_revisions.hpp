#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// When which part of a broker's metadata changed last, and how much of it each slave has: so that
/// a slave is told what it lacks, and nothing else.
///
/// Every change has a revision of its own. Those of one life of the store lie in a range of their
/// own: whoever comes with one of another life, or of another broker, lacks everything.
class metadata_revisions {
public:
  /// `life`: chance, for the range. `groups`: all that have settings or progress.
  explicit metadata_revisions(std::uint64_t life = 0, const std::vector<group_name>& groups = {});

  void topics_changed() { topics_ = ++newest_; }
  /// Groups were made or dropped.
  void groups_changed() { groups_ = ++newest_; }
  /// Offsets or owners of a group.
  void progress_changed(const group_name& group);
  /// The group was dropped.
  void forget(const group_name& group);

  std::int64_t newest() const { return newest_; }

  /// A member asks, and has everything up to `revision`.
  void copied(std::int64_t member, std::int64_t revision);

  struct news {
    std::int64_t revision = 0; ///< who has taken all this has everything up to here
    bool topics = false;
    bool groups = false;
    std::vector<group_name> progress{}; ///< the longest unchanged first
    bool is_partial = false;            ///< there is more to tell
  };
  /// What the member is told next, by what it said last. Topics and groups come first, so that a
  /// slave never has progress in a topic that it does not know. Costs no more than it returns.
  news news_for(std::int64_t member);
  /// Is there nothing to tell?
  bool has_all(std::int64_t member) const;

  /// Has it ever asked?
  bool knows(std::int64_t member) const { return members_.contains(member); }
  /// The member has been upgraded.
  void forget_member(std::int64_t member) { members_.erase(member); }
  /// Whether all members that are waited for have the topics as of `revision`.
  bool are_topics_everywhere(std::int64_t revision) const;
  /// Waits no more for those that have not, until they ask again.
  void give_up(std::int64_t revision);

  static constexpr std::size_t groups_at_once_max = 1'000;
  static constexpr std::size_t members_max = 100;

private:
  struct copier {
    std::int64_t revision = 0;  ///< it has everything up to here
    std::int64_t documents = 0; ///< likewise topics and groups, which may be ahead
    std::int64_t told = 0;      ///< what these two will be when it has taken the last news
    std::int64_t documents_told = 0;
    bool is_awaited = true;
  };

  std::int64_t origin_; ///< all revisions of this life lie behind it
  std::int64_t newest_;
  std::int64_t topics_ = 0;
  std::int64_t groups_ = 0;
  std::map<group_name, std::int64_t> by_group_;
  std::map<std::int64_t, group_name> by_revision_; ///< the same the other way round
  std::map<std::int64_t, copier> members_;
};

} // namespace cafmq
