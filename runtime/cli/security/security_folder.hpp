#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/deployment/secured_settings.hpp"
#include "runtime/net/certificate.hpp"

namespace cafmq::program {

/// The folder `security` of a deployment: its authority, certificates and admin password.
///
/// Each file is replaced atomically, and a repeated command completes an interrupted one. All
/// functions throw command_failed.
class security_folder {
public:
  struct owner {
    uid_t user = 0;
    gid_t group = 0;
  };
  struct written_file {
    std::string path;
    const char* result = ""; ///< created, updated or unchanged
  };
  enum class secrecy : std::uint8_t { readable, executable, secret };

  /// Without `new_owner`, a replaced file keeps its owner, and a new one gets that of its folder.
  security_folder(const std::string& deployment, std::chrono::days lifetime,
                  std::optional<owner> new_owner);

  /// Absolute.
  const std::string& path() const { return path_; }
  const std::vector<written_file>& written() const { return written_; }
  const std::vector<std::string>& removed() const { return removed_; }

  /// From now on, changes are only recorded, until `commit` carries them out in their order.
  void begin() { is_recording_ = true; }
  /// The first file that is no longer as it was when its change was recorded; empty: none.
  std::string outdated_file() const;
  void commit();

  /// Creates the folder and its authority if there is none.
  void create();
  /// These issue a certificate unless a valid one with all of `hosts` exists.
  void ensure_node(const std::string& name, const std::vector<std::string>& hosts);
  void ensure_operator();
  /// The stored password, or else a new random one, which is not stored yet.
  std::string admin_password() const;
  void store_admin_password(const std::string& password);
  /// Creates the token for Prometheus, unless the file has one.
  void ensure_metrics_token();
  /// Makes the admin the console's first operator, unless the file exists.
  void ensure_console_users(const std::string& name, const std::string& password);

  /// New keys and certificates for all nodes and the operator, from the current authority.
  void renew();
  /// Trusts a second authority, which signs from now on.
  void add_authority();
  /// Trusts the current authority only. Refuses while a certificate depends on another.
  void drop_old_authority();

  /// For any file of the deployment. A secret gets mode 600.
  void write(const std::string& file, const std::string& text, secrecy kind);
  /// With the recorded changes; empty if it is missing.
  std::string read(const std::string& file) const;
  /// With mode 700, and the missing folders above it.
  void make_folder(const std::string& folder);
  void remove(const std::string& file);
  void remove_folder_if_empty(const std::string& folder);

private:
  struct file_change {
    std::optional<std::string> before, after; ///< nothing: it is missing
  };

  void add_step(std::function<void()> step);
  bool has(const std::string& file) const;
  void record(const std::string& file, std::optional<std::string> text);
  certificate_ptr certificate_at(const std::string& file) const;
  std::vector<certificate_ptr> authorities() const;
  certified_key signer() const;
  std::vector<std::string> node_names() const;
  void ensure(const certificate_paths& paths, certificate_request request);
  void issue(const certificate_paths& paths, certificate_request request);

  std::string path_;
  std::chrono::days lifetime_;
  std::optional<owner> owner_;
  std::vector<written_file> written_;
  std::vector<std::string> removed_;
  std::map<std::string, file_change> changes_; ///< by canonical path
  std::vector<std::function<void()>> steps_;
  bool is_recording_ = false;
};

/// Adds a step for each file that `folder` has recorded a change of. The plan's function commits
/// them, and reports `text`, or an object for each file.
planned_change plan_files(change_plan plan, security_folder folder, std::string text);

/// The settings of operators and of the admin user for the nodes `all`, the admin's password, and
/// the token for metrics.
void write_client_files(security_folder& folder, const std::vector<settings>& all,
                        const security_choice& choice);

} // namespace cafmq::program
