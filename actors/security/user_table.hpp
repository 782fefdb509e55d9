#pragma once

#include <caf/expected.hpp>
#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "messages/access.hpp"
#include "messages/ids.hpp"

namespace cafmq::gateway {

/// Orders changes. The time is a hybrid clock: it exceeds all stamps that its broker has seen.
struct change_stamp {
  std::int64_t time = 0;
  std::string origin{}; ///< the broker that made the change

  // NOLINTNEXTLINE(modernize-use-nullptr): the generated code compares with 0
  auto operator<=>(const change_stamp&) const = default;
};

/// The stored users of a cluster, as one broker knows them. Tables that are merged in any order
/// become equal.
///
/// The later creation or deletion of a user wins as a whole. Between them, the password, the type,
/// the status and each policy have their own stamps, so a new policy from one broker cannot undo a
/// new password from another. Deletions leave tombstones. These stay, because a broker can return
/// after any time; `user_store` limits the table's size.
class user_table {
public:
  /// Reads `text()`. Users in a file of a version without replication have no stamps: they count as
  /// older than every replicated change, and among such files the one `modified` last wins. Error:
  /// invalid_parameter.
  static caf::expected<user_table> read(std::string_view text, wall_time_ms modified = 0);
  /// Equal tables have the same text. Versions without replication can read it.
  std::string text() const;

  const access_list& list() const { return list_; }
  /// The broker at which the user was created; empty: unknown.
  std::string creator_of(const std::string& name) const;

  /// Adds a user that every other record of this name overrides.
  void add_initial(const std::string& name, const access_user& user);
  /// Creates or updates a user; null deletes it.
  void change(const std::string& name, const access_user* user, change_stamp now);
  /// Returns the users that have changed.
  std::vector<std::string> merge(const user_table& other);

  bool operator==(const user_table&) const = default;

private:
  struct user_stamps {
    change_stamp life;                           ///< of its creation or deletion
    std::map<std::string, change_stamp> parts{}; ///< those that changed since

    const change_stamp& of(const std::string& part) const;
    bool operator==(const user_stamps&) const = default;
  };

  void store(const std::string& name, const access_user* user);
  const access_user* find(const std::string& name) const;
  bool merge_parts(const std::string& name, const access_user& theirs, const user_stamps& stamps);
  std::int64_t latest_time() const;

  access_list list_;
  std::map<std::string, user_stamps> stamps_; ///< of each user in `list_`, and of deleted ones
};

} // namespace cafmq::gateway
