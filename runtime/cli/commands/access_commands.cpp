#include "runtime/cli/commands/access_commands.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <memory>
#include <nlohmann/json.hpp>
#include <sys/random.h>

#include "messages/codec/base64.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/changes/access_plans.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace access_commands {

namespace {

using json = nlohmann::json;
using remoting::request_code;

struct access_options : change_options {
  std::string cluster;
  std::string user;
  std::string password_file;
  std::string type; ///< of a user or a policy
  bool is_super = false;
  bool wants_new_password = false;
  bool disables = false;
  bool enables = false;
  bool replaces = false;
  std::string resource;
  std::vector<std::string> actions;
  std::vector<std::string> sources;
};

admin open_for_users(const access_options& options) {
  return admin{client{with_time_for_users(client_settings(options).client), spoken_log()}};
}

/// Calls `use` with the users, and gives wrong input and unknown names their exit codes.
template <class Use>
auto with_users(admin& cluster, const access_options& options, Use use) {
  try {
    return use(user_directory{cluster, options.cluster});
  } catch (const unknown_name& end) {
    throw command_failed(exit_code::not_found, end.why.sentence);
  } catch (const refused& end) {
    if (end.why.code != errc::invalid_parameter) throw;
    throw command_failed(exit_code::wrong_use, end.why.sentence);
  }
}

/// Null for a response without a body. With a `user`, that must exist.
json fetch_listing(const access_options& options, request_code code, const std::string& user = {}) {
  auto cluster = open_for_users(options);
  const auto fetch = [&](const user_directory& users) {
    if (!user.empty()) users.require(user);
    return users.fetch(code, user);
  };
  const auto body = value_or_fail(result_of([&] { return with_users(cluster, options, fetch); }));
  return body.empty() ? json{} : json::parse(body);
}

/// `absence`: for a removal, the error if there is nothing to remove.
template <class Plan>
exit_code change_users(const access_options& options, Plan plan, const std::string& absence = {}) {
  auto cluster = open_for_users(options);
  bool has_effect = true;
  const auto code = run_change(options, [&] {
    auto change = with_users(cluster, options, plan);
    has_effect = !change.plan.steps.empty();
    return change;
  });
  if (code == exit_code::ok && !has_effect && !absence.empty())
    throw command_failed(exit_code::not_found, absence);
  return code;
}

std::string random_password() {
  std::array<char, 24> bytes{};
  if (::getentropy(bytes.data(), bytes.size()) != 0)
    throw command_failed(exit_code::failed, "the system provides no random numbers for a password");
  auto text = base64({bytes.data(), bytes.size()});
  std::erase_if(text, [](char c) { return c == '+' || c == '/'; }); // safe in shells and URLs
  return text;
}

std::string password_in(const std::string& file) {
  auto text = read_file(file);
  while (text.ends_with('\n') || text.ends_with('\r'))
    text.pop_back();
  if (text.empty() || text.find('\n') != std::string::npos)
    throw command_failed(exit_code::wrong_use, file + " must hold a password on one line");
  return text;
}

/// Before the plan, because standard input can be read only once.
user_alteration with_password(const access_options& options, bool generates) {
  user_alteration wanted{.name = options.user, .shows_password = generates};
  if (generates) wanted.password = random_password();
  if (!options.password_file.empty()) wanted.password = password_in(options.password_file);
  return wanted;
}

// -- users ------------------------------------------------------------------------------------

exit_code list_users(const access_options& options) {
  text_table table{{"user", "type", "status"}};
  for (const auto& one : fetch_listing(options, request_code::list_users)) {
    const auto name = one.value("username", ""), type = one.value("userType", ""),
               status = one.value("userStatus", "");
    if (options.json)
      print(
        json_line{}.text("username", name).text("userType", type).text("userStatus", status).str()
        + "\n");
    table.add({name, type, status == "disable" ? "disabled" : "enabled"});
  }
  if (!options.json) print(table.empty() ? "there are no users\n" : table.render());
  return exit_code::ok;
}

exit_code create_user(const access_options& options) {
  auto wanted = with_password(options, options.password_file.empty());
  wanted.is_super = options.is_super;
  return change_users(options,
                      [&](const auto& users) { return plan_user_creation(users, wanted); });
}

exit_code update_user(const access_options& options) {
  auto wanted = with_password(options, options.wants_new_password);
  if (!options.type.empty()) wanted.is_super = options.type == "super";
  if (options.disables || options.enables) wanted.is_enabled = options.enables;
  if (!wanted.password && !wanted.is_super && !wanted.is_enabled)
    throw command_failed(exit_code::wrong_use,
                         "specify what to change; see cafmq user update --help");
  return change_users(options, [&](const auto& users) { return plan_user_update(users, wanted); });
}

exit_code delete_user(const access_options& options) {
  return change_users(
    options, [&](const auto& users) { return plan_user_deletion(users, options.user); },
    "there is no user " + options.user);
}

// -- policies ---------------------------------------------------------------------------------

std::string joined_texts(const json& list) {
  std::string result;
  for (const auto& one : list)
    result += (result.empty() ? "" : ",") + one.get<std::string>();
  return result;
}

/// One object for each entry of a user's policies.
std::vector<json> entries_in(const json& acl) {
  std::vector<json> result;
  const auto subject = acl.value("subject", "");
  for (const auto& policy : acl.value("policies", json::array()))
    for (auto entry : policy.value("entries", json::array())) {
      entry["username"] = subject.substr(subject.find(':') + 1);
      entry["policyType"] = policy.value("policyType", "");
      entry.emplace("sourceIps", json::array());
      result.push_back(std::move(entry));
    }
  return result;
}

exit_code list_policies(const access_options& options) {
  const auto all = options.user.empty()
                     ? fetch_listing(options, request_code::list_acls)
                     : json::array({fetch_listing(options, request_code::get_acl, options.user)});
  text_table table{{"user", "resource", "decision", "actions", "from", "type"}};
  for (const auto& acl : all)
    for (const auto& one : entries_in(acl)) {
      if (options.json) print(one.dump() + "\n");
      const auto sources = joined_texts(one.at("sourceIps"));
      table.add({one.value("username", ""), one.value("resource", ""), one.value("decision", ""),
                 joined_texts(one.at("actions")), sources.empty() ? "anywhere" : sources,
                 one.value("policyType", "")});
    }
  if (!options.json) print(table.empty() ? "there are no policies\n" : table.render());
  return exit_code::ok;
}

exit_code set_policy(const access_options& options, bool allows) {
  const policy_alteration wanted{options.user,    options.resource, options.actions,
                                 options.sources, allows,           options.replaces};
  return change_users(options, [&](const auto& users) { return plan_policy(users, wanted); });
}

exit_code remove_policy(const access_options& options) {
  return change_users(
    options,
    [&](const auto& users) {
      return plan_policy_removal(users, options.user, options.resource, options.type);
    },
    "user " + options.user + " has no policy for " + options.resource
      + "; cafmq acl list shows the policies");
}

/// Adds the subcommands of one noun, which share their options.
class command_group {
public:
  command_group(CLI::App& app, action& chosen, const char* name, const char* about)
      : noun_(app.add_subcommand(name, about)), chosen_(chosen) {
    noun_->require_subcommand(1);
  }

  CLI::App* add_view(const char* name, const char* about, exit_code (*run)(const access_options&)) {
    auto* command = add(name, about, run);
    add_client_options(*command, *options);
    return command;
  }

  CLI::App* add_for_user(const char* name, const char* about,
                         exit_code (*run)(const access_options&)) {
    auto* command = add(name, about, run);
    add_change_options(*command, *options);
    command->add_option("USER", options->user, "The user's name, which is its access key")
      ->required();
    return command;
  }

  std::shared_ptr<access_options> options = std::make_shared<access_options>();

private:
  CLI::App* add(const char* name, const char* about, exit_code (*run)(const access_options&)) {
    auto* command = noun_->add_subcommand(name, about);
    command->callback([&chosen = chosen_, values = options, run] {
      chosen = [values, run] { return run(*values); };
    });
    command->add_option("--cluster", options->cluster, "The cluster, if there are several");
    return command;
  }

  CLI::App* noun_;
  action& chosen_;
};

std::string not_empty(const std::string& text) { return text.empty() ? "must not be empty" : ""; }

} // namespace

} // namespace access_commands

void add_user_commands(CLI::App& app, action& chosen) {
  using namespace access_commands;
  constexpr const char* password_help = "Read the password from this file; - is standard input";
  command_group group{app, chosen, "user", "Users of a cluster: list, create, update, delete"};
  auto& options = *group.options;
  group.add_view("list", "List the users, without their passwords", list_users);
  auto* create = group.add_for_user("create", "Create a user on all brokers", create_user);
  create->add_flag("--super", options.is_super, "Create a super user, who has all permissions");
  create->add_option("--password-file", options.password_file, password_help);
  create->footer("Without --password-file it generates a password and prints it once. With the "
                 "same password and type, the command can be repeated.");
  auto* update = group.add_for_user("update", "Change a password, type or status", update_user);
  auto* file = update->add_option("--password-file", options.password_file, password_help);
  update->add_flag("--new-password", options.wants_new_password, "Generate and print a password")
    ->excludes(file);
  update->add_option("--type", options.type, "A super user has all permissions")
    ->transform(CLI::IsMember({"super", "normal"}, CLI::ignore_case));
  auto* disable = update->add_flag("--disable", options.disables, "Refuse the user's requests");
  update->add_flag("--enable", options.enables, "Accept the user's requests again")
    ->excludes(disable);
  group.add_for_user("delete", "Delete a user with its policies", delete_user);
}

void add_acl_commands(CLI::App& app, action& chosen) {
  using namespace access_commands;
  constexpr const char* resource_help =
    "Topic:NAME, Group:NAME, Cluster:NAME or *; a name may end with *";
  command_group group{app, chosen, "acl", "Policies of users: list, allow, deny, remove"};
  auto& options = *group.options;
  group.add_view("list", "List the policies", list_policies)
    ->add_option("USER", options.user, "Only those of this user");
  for (auto* command :
       {group.add_for_user("allow", "Allow actions on a resource",
                           [](const access_options& with) { return set_policy(with, true); }),
        group.add_for_user("deny", "Deny actions on a resource",
                           [](const access_options& with) { return set_policy(with, false); })}) {
    command->add_option("RESOURCE", options.resource, resource_help)->required();
    command
      ->add_option("ACTIONS", options.actions,
                   "Pub, Sub, Create, Update, Delete, Get, List or All, joined by commas")
      ->required()
      ->delimiter(',');
    command->add_option("--from", options.sources, "Only from this address or network; repeatable")
      ->allow_extra_args(false)
      ->check(not_empty);
    command->add_flag("--replace", options.replaces,
                      "Also remove the other actions from the user's policy for this resource");
    command->footer(
      "The other actions in the user's policy for this resource stay. If they have "
      "another decision or other addresses, the command is refused without --replace.");
  }
  auto* remove = group.add_for_user("remove", "Remove the policy for a resource", remove_policy);
  remove->add_option("RESOURCE", options.resource, resource_help)->required()->check(not_empty);
  remove->add_option("--type", options.type, "Only the policy of this type, as acl list shows it")
    ->check(CLI::IsMember({"custom", "default"}, CLI::ignore_case));
}

} // namespace cafmq::program
