#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "actors/security/user_table.hpp"
#include "messages/admin/users.hpp"

namespace cafmq::gateway {

/// Who may do what now. Sessions look here at each request, in any thread.
class access_desk {
public:
  std::shared_ptr<const access_list> rules() const {
    std::lock_guard lock{mutex_};
    return rules_;
  }
  void set(access_list rules) {
    auto fresh = std::make_shared<const access_list>(std::move(rules));
    std::lock_guard lock{mutex_};
    rules_ = std::move(fresh);
  }

private:
  mutable std::mutex mutex_;
  std::shared_ptr<const access_list> rules_ = std::make_shared<const access_list>();
};

struct stored_text {
  std::string text;
  wall_time_ms modified = 0;
};

/// Where the users of a broker come from. The functions block.
struct user_sources {
  std::string plain_acl_path; ///< for messages
  /// Empty where there need not be a file.
  std::function<caf::expected<std::string>()> read_plain_acl;
  std::string users_path; ///< for messages
  /// The `user_table`; nothing where there is none yet. When `save` returns it is on disk.
  std::function<caf::expected<std::optional<stored_text>>()> load;
  std::function<caf::expected<void>(const std::string& text)> save;
  /// "name:secret": a super user while no users are stored, unless it was deleted.
  std::string first_user{};
  bool applies_policies = true;
};

/// The users of one broker: those of plain_acl.yml, and the stored ones. It publishes each change
/// at its `access_desk`.
class user_store {
public:
  /// Changes that make the table larger than this are refused; it travels as one message.
  static constexpr std::size_t table_bytes_max = std::size_t{32} * 1024 * 1024;

  /// Error: invalid_parameter, when a file cannot be used; the sentence names it.
  static caf::expected<user_store> open(user_sources sources);

  std::shared_ptr<const access_desk> desk() const { return desk_; }
  /// With the first user, while that counts.
  access_list stored_users() const { return with_first_user().list(); }
  bool has_user(const std::string& name) const { return table_.list().users.contains(name); }
  const std::string& text() const { return text_; }
  const std::string& digest() const { return digest_; }
  /// Successful calls of `change`.
  std::int64_t change_count() const { return change_count_; }

  access_answer query(const access_request& request) const;

  struct change_result {
    access_answer answer;
    std::string action{}; ///< for the audit log; empty: there was nothing to do
  };
  /// On disk before it takes effect. `is_repeated`: the same request may have been served before.
  change_result change(const access_request& request, const change_stamp& now, bool is_repeated);

  /// Takes the table of another broker. It takes effect even if it cannot be saved, so that a full
  /// disk keeps no deleted user alive. Errors: invalid_parameter, io_error.
  caf::error merge(const std::string& text);

  /// Reads plain_acl.yml if that has changed, and repeats a save that has failed.
  void look_at_files();

private:
  user_table with_first_user() const;
  void adopt(user_table table, std::string text);
  void publish() const;
  caf::error save_if_needed();
  caf::error take_plain_acl(const std::string& text);

  user_sources sources_;
  std::shared_ptr<access_desk> desk_ = std::make_shared<access_desk>();
  std::string plain_text_; ///< as it was read last
  int failed_reads_ = 0;   ///< of plain_acl.yml, in a row
  access_list from_file_;
  user_table table_;
  std::string text_;
  std::string digest_;
  bool is_saved_ = true;
  std::int64_t change_count_ = 0;
};

} // namespace cafmq::gateway
