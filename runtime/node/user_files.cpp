#include "runtime/node/user_files.hpp"

#include "actors/support/log.hpp"
#include "messages/codec/text_checksum.hpp"
#include "messages/errors.hpp"

namespace cafmq {

gateway::user_sources user_sources_of(const broker_config& config, file_repair repair) {
  const auto& root = config.store.store_path_root_dir;
  const bool must_exist = !config.plain_acl_file.empty();
  const auto plain_acl =
    must_exist || root.empty() ? config.plain_acl_file : root + "/config/plain_acl.yml";
  const auto users = root + "/config/users.json";
  gateway::user_sources result;
  result.plain_acl_path = plain_acl;
  result.read_plain_acl = [=]() -> caf::expected<std::string> {
    const auto found = read_whole_file(plain_acl);
    if (!found) return found.error();
    if (*found || !must_exist) return found->value_or("");
    return make_error(errc::io_error, plain_acl + " (broker.plainAclFile) does not exist");
  };
  result.users_path = users;
  result.load = [=]() -> caf::expected<std::optional<gateway::stored_text>> {
    std::optional<gateway::stored_text> stored;
    if (root.empty()) return stored;
    const auto found = read_secret_file(users, repair);
    if (!found) return found.error();
    if (!*found) return stored;
    const auto checked = check_text((*found)->text);
    if (checked.state == checked_text::result::corrupt)
      return make_error(errc::store_corrupt, checksum_failure(users));
    if (checked.state == checked_text::result::repaired && repair == file_repair::allowed) {
      log::warn("store-file-restored", users,
                " differed from its checksum in one bit, and is restored");
      static_cast<void>(replace_secret_file(users, with_text_checksum(checked.text)));
    }
    stored = {checked.text, (*found)->modified};
    return stored;
  };
  result.save = [=](const std::string& text) {
    return root.empty() ? caf::expected<void>{caf::unit}
                        : replace_secret_file(users, with_text_checksum(text));
  };
  result.first_user = config.init_authentication_user;
  result.applies_policies = config.authorizes();
  return result;
}

} // namespace cafmq
