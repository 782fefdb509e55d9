#include "actors/security/user_store.hpp"

#include <utility>

#include "actors/security/access_admin.hpp"
#include "actors/support/log.hpp"
#include "config/plain_acl.hpp"
#include "messages/codec/digest.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway {

namespace {

const access_user* user_in(const access_list& list, const std::string& name) {
  const auto found = list.users.find(name);
  return found == list.users.end() ? nullptr : &found->second;
}

access_answer store_failure(std::string why) {
  return {static_cast<std::int32_t>(remoting::response_code::system_error), std::move(why), {}};
}

} // namespace

caf::expected<user_store> user_store::open(user_sources sources) {
  user_store result;
  result.sources_ = std::move(sources);
  const auto plain = result.sources_.read_plain_acl();
  if (const auto problem = plain ? result.take_plain_acl(*plain) : plain.error())
    return make_error(errc::invalid_parameter, sentence(problem));
  const auto stored = result.sources_.load();
  if (!stored) return make_error(errc::invalid_parameter, sentence(stored.error()));
  caf::expected<user_table> table = user_table{};
  if (const auto& file = *stored) table = user_table::read(file->text, file->modified);
  if (!table)
    return make_error(errc::invalid_parameter,
                      result.sources_.users_path + ": " + sentence(table.error())
                        + "; restore the file, or remove it if other brokers have the users");
  auto text = table->text();
  result.adopt(std::move(*table), std::move(text));
  return result;
}

/// It is stored, and so replicated, only with the first change.
user_table user_store::with_first_user() const {
  auto result = table_;
  const auto& first = sources_.first_user;
  if (const auto colon = first.find(':'); colon != std::string::npos && result.list().users.empty())
    result.add_initial(first.substr(0, colon), {first.substr(colon + 1), true});
  return result;
}

void user_store::adopt(user_table table, std::string text) {
  table_ = std::move(table);
  text_ = std::move(text);
  digest_ = sha256_hex(text_);
  publish();
}

void user_store::publish() const {
  auto all = joined(stored_users(), from_file_);
  all.applies_policies = sources_.applies_policies;
  desk_->set(std::move(all));
}

access_answer user_store::query(const access_request& request) const {
  auto users = stored_users();
  return administer(users, from_file_, request);
}

user_store::change_result user_store::change(const access_request& request, const change_stamp& now,
                                             bool is_repeated) {
  auto table = with_first_user();
  auto users = table.list();
  const auto name = user_named_in(request);
  // Tools send a creation to each broker in turn, and the first one has passed it on already.
  const auto creator = table.creator_of(name);
  const bool may_exist = is_repeated || (!creator.empty() && creator != now.origin);
  change_result result{administer(users, from_file_, request, may_exist)};
  if (result.answer.code != 0) return result;
  const auto unchanged = table;
  table.change(name, user_in(users, name), now);
  if (table != unchanged) {
    result.action =
      user_change_text(name, user_in(unchanged.list(), name), user_in(table.list(), name));
    auto text = table.text();
    if (text.size() > table_bytes_max && users.users.contains(name) && text.size() > text_.size())
      return {store_failure("the users and policies, with the names of deleted ones, would exceed "
                            + std::to_string(table_bytes_max)
                            + " bytes; delete some, or use prefixes such as Topic:orders*"),
              result.action};
    if (const auto saved = sources_.save(text); !saved)
      return {store_failure(sentence(saved.error())), result.action};
    is_saved_ = true;
    adopt(std::move(table), std::move(text));
  }
  if (const auto problem = save_if_needed()) return {store_failure(sentence(problem))};
  ++change_count_;
  return result;
}

caf::error user_store::merge(const std::string& text) {
  if (text == text_) return save_if_needed();
  const auto theirs = user_table::read(text);
  if (!theirs) return theirs.error();
  auto table = table_;
  const auto changed = table.merge(*theirs);
  if (table == table_) return save_if_needed();
  for (const auto& name : changed)
    log::info("user-replicated", "copied from another broker: ",
              log::as{"action", user_change_text(name, user_in(table_.list(), name),
                                                 user_in(table.list(), name))});
  auto merged = table.text();
  adopt(std::move(table), std::move(merged));
  is_saved_ = false;
  return save_if_needed();
}

caf::error user_store::save_if_needed() {
  if (is_saved_) return {};
  if (const auto saved = sources_.save(text_); !saved) return saved.error();
  is_saved_ = true;
  return {};
}

/// A text with faults changes nothing.
caf::error user_store::take_plain_acl(const std::string& text) {
  plain_text_ = text;
  auto read = read_plain_acl(text);
  if (!read)
    return make_error(errc::invalid_parameter,
                      sources_.plain_acl_path + ": " + sentence(read.error()));
  from_file_ = std::move(*read);
  return {};
}

void user_store::look_at_files() {
  static_cast<void>(save_if_needed()); // the broker that sent the change has reported the error
  const auto file = sources_.read_plain_acl();
  const auto text = file ? *file : std::string{};
  // Editors replace a file, so for a moment it may be missing or empty.
  failed_reads_ = text.empty() ? std::min(failed_reads_ + 1, 3) : 0;
  if (failed_reads_ == 1) return;
  if (!file && failed_reads_ == 2)
    log::error("users-unreadable",
               "the users in the file are now refused: ", sentence(file.error()));
  if (text == plain_text_) return;
  if (const auto problem = take_plain_acl(text))
    return log::error("users-unreadable", "the users are unchanged: ", sentence(problem));
  log::info("users-changed", sources_.plain_acl_path, " was reloaded; it has ",
            from_file_.users.size(), " users");
  publish();
}

} // namespace cafmq::gateway
