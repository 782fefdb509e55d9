#include "runtime/cli/security/security_folder.hpp"

#include <algorithm>
#include <cerrno>
#include <crypt.h>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "config/config_check.hpp"
#include "runtime/cli/file_change.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::program {

namespace {

constexpr std::chrono::years authority_lifetime{10};

[[noreturn]] void cannot_write(const std::string& path, int error) {
  throw command_failed(exit_code::failed, path + " cannot be written: " + std::strerror(error));
}

std::optional<std::string> text_on_disk(const std::string& file) {
  return std::filesystem::exists(file) ? std::optional{read_file(file)} : std::nullopt;
}

std::string canonical_path(const std::string& file) {
  return std::filesystem::weakly_canonical(std::filesystem::absolute(file));
}

std::string random_hex(std::size_t bytes) {
  std::vector<unsigned char> random(bytes);
  if (::getentropy(random.data(), random.size()) != 0)
    throw command_failed(exit_code::failed, "the system provides no random numbers");
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const auto byte : random)
    text += {digits[byte / digits.size()], digits[byte % digits.size()]};
  return text;
}

certified_key issued(const certificate_request& request, const certified_key* issuer) {
  auto made = issue_certificate(request, issuer);
  if (!made.key)
    throw command_failed(exit_code::failed,
                         "OpenSSL cannot create a certificate for " + names_text(request.hosts));
  return made;
}

/// Its name is unique, so that two authorities in one file cannot be confused.
certified_key new_authority() {
  return issued(
    {certificate_kind::authority, "CafMQ authority " + random_hex(4), {}, authority_lifetime},
    nullptr);
}

certificate_request node_request(std::vector<std::string> hosts) {
  const bool is_second = std::ranges::count(hosts, second_site_node_name) > 0;
  return {certificate_kind::server_and_client,
          is_second ? second_site_node_name : default_node_name, std::move(hosts)};
}

certificate_request operator_request() { return {certificate_kind::client, default_operator_name}; }

/// Of `path`, or else of its folder. Only root can give files away.
std::optional<security_folder::owner> present_owner(const std::filesystem::path& path) {
  struct stat status {};
  if (::geteuid() != 0
      || (::stat(path.c_str(), &status) != 0 && ::stat(path.parent_path().c_str(), &status) != 0))
    return std::nullopt;
  return security_folder::owner{status.st_uid, status.st_gid};
}

/// Returns 0 or the error number.
int replace_atomically(const std::filesystem::path& path, const std::string& text, mode_t mode,
                       const std::optional<security_folder::owner>& owner) {
  auto temporary = path.string() + ".XXXXXX";
  const int file = ::mkostemp(temporary.data(), O_CLOEXEC); // mode 600
  if (file < 0) return errno;
  errno = ENOSPC; // a short write sets none
  const bool is_written = ::write(file, text.data(), text.size()) == std::ssize(text)
                          && (!owner || ::fchown(file, owner->user, owner->group) == 0)
                          && ::fchmod(file, mode) == 0 && ::fsync(file) == 0
                          && ::rename(temporary.c_str(), path.c_str()) == 0;
  int error = is_written ? 0 : errno;
  ::close(file);
  if (!is_written) ::unlink(temporary.c_str());
  const int folder = ::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (error == 0 && (folder < 0 || ::fsync(folder) != 0)) error = errno;
  if (folder >= 0) ::close(folder);
  return error;
}

} // namespace

security_folder::security_folder(const std::string& deployment, std::chrono::days lifetime,
                                 std::optional<owner> new_owner)
    : path_((std::filesystem::absolute(deployment) / "security").lexically_normal()),
      lifetime_(lifetime), owner_(new_owner) {}

void security_folder::create() {
  make_folder(path_);
  make_folder(path_ + "/nodes");
  if (has(path_ + "/authority.pem")) {
    write(path_ + "/authority.pem", read(path_ + "/authority.pem"), secrecy::readable);
    return;
  }
  if (!node_names().empty())
    throw command_failed(exit_code::failed,
                         path_
                           + " has node certificates, but no authority.pem; restore it from a "
                             "node, or delete the directory to start again");
  const auto authority = new_authority();
  write(path_ + "/authority.key", to_pem(*authority.key), secrecy::secret);
  write(path_ + "/authority.pem", to_pem(*authority.certificate), secrecy::readable);
}

void security_folder::ensure_node(const std::string& name, const std::vector<std::string>& hosts) {
  ensure(node_paths(path_, name), node_request(hosts));
}

void security_folder::ensure_operator() { ensure(operator_paths(path_), operator_request()); }

std::string security_folder::admin_password() const {
  constexpr std::size_t password_bytes = 16;
  auto stored = read(path_ + "/admin-password");
  stored.erase(stored.find_last_not_of("\r\n") + 1);
  return stored.empty() ? random_hex(password_bytes) : stored;
}

void security_folder::store_admin_password(const std::string& password) {
  write(path_ + "/admin-password", password, secrecy::secret);
}

void security_folder::ensure_metrics_token() {
  constexpr std::size_t token_bytes = 16;
  const auto stored = read(metrics_token_path(path_));
  write(metrics_token_path(path_), stored.empty() ? random_hex(token_bytes) : stored,
        secrecy::secret);
}

void security_folder::ensure_console_users(const std::string& name, const std::string& password) {
  const auto file = path_ + "/console-users";
  if (has(file)) return write(file, read(file), secrecy::secret);
  constexpr std::size_t salt_bytes = 8;
  const auto memory = std::make_unique<crypt_data>();
  const auto* hash =
    ::crypt_r(password.c_str(), ("$6$" + random_hex(salt_bytes)).c_str(), memory.get());
  if (hash == nullptr || *hash != '$') cannot_write(file, errno);
  write(file, name + ":operator:" + hash + "\n", secrecy::secret);
}

void security_folder::renew() {
  issue(operator_paths(path_), operator_request());
  for (const auto& name : node_names()) {
    const auto paths = node_paths(path_, name);
    const auto present = certificate_at(paths.certificate);
    const bool is_second = present && is_for_host(*present, second_site_node_name);
    issue(paths, node_request({is_second ? second_site_node_name : default_node_name}));
  }
}

void security_folder::add_authority() {
  const auto trusted = authorities();
  if (trusted.size() > 1)
    throw command_failed(exit_code::failed,
                         "two authorities are already trusted; finish that rotation with cafmq "
                         "security renew and cafmq security drop-authority");
  const auto authority = new_authority();
  write(path_ + "/authority.pem", to_pem(*authority.certificate) + to_pem(*trusted.front()),
        secrecy::readable);
  write(path_ + "/authority.key", to_pem(*authority.key), secrecy::secret);
}

void security_folder::drop_old_authority() {
  const auto current = signer().certificate;
  std::vector files{operator_paths(path_).certificate};
  for (const auto& name : node_names())
    files.push_back(node_paths(path_, name).certificate);
  for (const auto& file : files)
    if (const auto one = certificate_at(file); one && !is_issued_by(*one, *current))
      throw command_failed(exit_code::failed,
                           file + " is from the old authority; run cafmq security renew first");
  write(path_ + "/authority.pem", to_pem(*current), secrecy::readable);
}

void security_folder::write(const std::string& file, const std::string& text, secrecy kind) {
  const auto target = canonical_path(file);
  struct stat before {};
  const bool existed = ::stat(target.c_str(), &before) == 0;
  mode_t mode = kind == secrecy::secret ? 0600 : existed ? before.st_mode & ALLPERMS : 0644;
  if (kind == secrecy::executable) mode |= S_IXUSR;
  const bool is_same = existed && read_file(target) == text && (before.st_mode & ALLPERMS) == mode
                       && (!owner_ || before.st_uid == owner_->user);
  if (!is_same || changes_.contains(target)) {
    record(target, text);
    add_step([=, wanted = owner_] {
      if (const int error =
            replace_atomically(target, text, mode, wanted ? wanted : present_owner(target)))
        cannot_write(file, error);
    });
  }
  std::erase_if(written_, [&](const written_file& one) { return one.path == file; });
  written_.push_back({file, is_same ? "unchanged" : existed ? "updated" : "created"});
}

std::string security_folder::read(const std::string& file) const {
  const auto known = changes_.find(canonical_path(file));
  return (known == changes_.end() ? text_on_disk(file) : known->second.after).value_or("");
}

void security_folder::make_folder(const std::string& folder) {
  add_step([folder, chosen = owner_] {
    std::error_code unknown; // mkdir reports the cause
    std::filesystem::create_directories(std::filesystem::path{folder}.parent_path(), unknown);
    const auto wanted = chosen ? chosen : present_owner(folder);
    if ((::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
        || (wanted && ::chown(folder.c_str(), wanted->user, wanted->group) != 0))
      cannot_write(folder, errno);
  });
}

void security_folder::remove(const std::string& file) {
  if (!has(file)) return;
  record(canonical_path(file), std::nullopt);
  removed_.push_back(file);
  add_step([file] {
    if (::unlink(file.c_str()) != 0 && errno != ENOENT) cannot_write(file, errno);
  });
}

void security_folder::remove_folder_if_empty(const std::string& folder) {
  add_step([folder] { ::rmdir(folder.c_str()); });
}

std::string security_folder::outdated_file() const {
  for (const auto& [file, change] : changes_)
    if (text_on_disk(file) != change.before) return file;
  return {};
}

void security_folder::commit() {
  for (const auto& step : std::exchange(steps_, {}))
    step();
  changes_.clear();
}

void security_folder::add_step(std::function<void()> step) {
  if (is_recording_)
    steps_.push_back(std::move(step));
  else
    step();
}

bool security_folder::has(const std::string& file) const {
  const auto known = changes_.find(canonical_path(file));
  return known == changes_.end() ? std::filesystem::exists(file) : known->second.after.has_value();
}

void security_folder::record(const std::string& file, std::optional<std::string> text) {
  if (!is_recording_) return;
  const auto [known, is_new] = changes_.try_emplace(file);
  if (is_new) known->second.before = text_on_disk(file);
  known->second.after = std::move(text);
}

certificate_ptr security_folder::certificate_at(const std::string& file) const {
  const auto all = certificates_in(read(file));
  return all.empty() ? nullptr : all.front();
}

std::vector<certificate_ptr> security_folder::authorities() const {
  auto all = certificates_in(read(path_ + "/authority.pem"));
  if (all.empty())
    throw command_failed(
      exit_code::wrong_use,
      path_
        + "/authority.pem is missing or holds no certificate; in a folder of cafmq cluster init, "
          "name its subfolder operator. Otherwise cafmq security init creates the file");
  return all;
}

certified_key security_folder::signer() const {
  const auto trusted = authorities();
  const auto key = private_key_in(read(path_ + "/authority.key"));
  for (const auto& authority : trusted)
    if (key && is_key_of(*key, *authority)) return {authority, key};
  throw command_failed(exit_code::failed,
                       path_
                         + "/authority.key is missing or does not belong to authority.pem; restore "
                           "it, or replace the authority with cafmq security add-authority");
}

std::vector<std::string> security_folder::node_names() const {
  std::vector<std::string> names;
  std::error_code none;
  for (const auto& entry : std::filesystem::directory_iterator{path_ + "/nodes", none})
    if (entry.path().extension() == ".pem") names.push_back(entry.path().stem());
  std::ranges::sort(names);
  return names;
}

void security_folder::ensure(const certificate_paths& paths, certificate_request request) {
  const auto present = certificate_at(paths.certificate);
  const auto key_text = read(paths.key);
  const auto key = private_key_in(key_text);
  const bool is_valid =
    present && key && is_key_of(*key, *present) && expiry_of(*present) > system_wall_clock()()
    && std::ranges::any_of(authorities(),
                           [&](const auto& one) { return is_issued_by(*present, *one); })
    && std::ranges::all_of(request.hosts,
                           [&](const auto& host) { return is_for_host(*present, host); });
  if (!is_valid) return issue(paths, std::move(request));
  write(paths.key, key_text, secrecy::secret); // corrects mode and owner
  write(paths.certificate, read(paths.certificate), secrecy::readable);
}

/// Keeps the hosts of the certificate that it replaces.
void security_folder::issue(const certificate_paths& paths, certificate_request request) {
  if (const auto present = certificate_at(paths.certificate))
    for (auto& host : hosts_of(*present))
      if (std::ranges::count(request.hosts, host) == 0 && host != default_node_name
          && host != second_site_node_name)
        request.hosts.push_back(std::move(host));
  request.lifetime = lifetime_;
  const auto authority = signer();
  if (expiry_of(*authority.certificate) <= system_wall_clock()())
    throw command_failed(exit_code::failed,
                         "the authority has expired; run cafmq security add-authority first");
  const auto made = issued(request, &authority);
  write(paths.key, to_pem(*made.key), secrecy::secret);
  write(paths.certificate, to_pem(*made.certificate), secrecy::readable);
}

planned_change plan_files(change_plan plan, security_folder folder, std::string text) {
  auto files = folder.written();
  for (const auto& path : folder.removed())
    files.push_back({path, "deleted"});
  for (const auto& [path, result] : files) {
    plan.json_lines.push_back(json_line{}.text("file", path).text("result", result).str());
    if (std::string_view{result} != "unchanged" && path.find("/.generated/") == std::string::npos)
      plan.steps.push_back({.subject = "file " + path, .after = result});
  }
  const auto shared = std::make_shared<security_folder>(std::move(folder));
  change_result outcome{.text = std::move(text), .json_lines = plan.json_lines};
  return {std::move(plan), [shared, done = std::move(outcome)]() -> change_result {
            if (const auto file = shared->outdated_file(); !file.empty())
              return {.error = failure{errc::io_error,
                                       file + " has changed meanwhile, so nothing was written"}};
            try {
              shared->commit();
            } catch (const command_failed& why) {
              return interrupted_change({errc::io_error, why.what()});
            }
            return done;
          }};
}

void write_client_files(security_folder& folder, const std::vector<settings>& all,
                        const security_choice& choice) {
  const auto paths = operator_paths(folder.path());
  client_config admin;
  admin.namesrv_addr = name_servers_of(all);
  admin.tls_trust_cert_path = paths.authorities;
  if (all.empty()) admin.tls_server_name = default_node_name; // the addresses are not known
  auto person = admin;
  person.use_tls = choice.mode == cluster_tls_mode::required;
  person.tls_if_offered = !person.use_tls;
  if (std::ranges::any_of(all, [](const settings& one) { return one.broker.has_other_site(); }))
    person.tls_node_names += std::string{";"} + second_site_node_name;
  person.tls_cert_path = paths.certificate;
  person.tls_key_path = paths.key;
  folder.write(folder.path() + "/operator.json", client_text(person),
               security_folder::secrecy::readable);
  const auto colon = choice.admin.find(':');
  admin.protocol = client_protocol::rocketmq;
  admin.use_tls = true;
  admin.access_key = choice.admin.substr(0, colon);
  admin.secret_key = choice.admin.substr(colon + 1);
  folder.store_admin_password(admin.secret_key);
  folder.ensure_metrics_token();
  const auto reads_file = [&](const settings& one) {
    return one.console.users_file == choice.console_users;
  };
  if (!choice.console_users.empty()
      && (!choice.secures_applications || std::ranges::any_of(all, reads_file)))
    folder.ensure_console_users(admin.access_key, admin.secret_key);
  folder.write(folder.path() + "/admin.json", client_text(admin), security_folder::secrecy::secret);
}

} // namespace cafmq::program
