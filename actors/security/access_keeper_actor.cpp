#include "actors/security/access_keeper_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/spawn_options.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <utility>

#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/plain_acl.hpp"
#include "messages/message_carrier.hpp"
#include "messages/remoting/access_bodies.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::gateway {

/// A reminder to itself: has plain_acl.yml changed?
struct look_at_file {};

} // namespace cafmq::gateway

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::look_at_file)

namespace cafmq::gateway {

namespace {

constexpr std::chrono::seconds between_looks{1};

struct keeper_state {
  static inline const char* name = "access_keeper";

  access_files files;
  std::shared_ptr<access_desk> desk;
  std::string text;         ///< of plain_acl.yml, as it was read last
  bool was_missing = false; ///< editors replace a file: for a moment there is none
  access_list from_file;
  access_list made;

  void publish() const { desk->set(joined(made, from_file)); }
  caf::error read_file();
  caf::error load();
};

/// A file that cannot be read changes nothing.
caf::error keeper_state::read_file() {
  const auto file = files.read_plain_acl();
  if (!std::exchange(was_missing, !file) && !file) return {};
  auto found = file.value_or("");
  if (found == text) return {};
  auto read = read_plain_acl(found);
  text = std::move(found);
  if (!read) return read.error();
  from_file = std::move(*read);
  return {};
}

caf::error keeper_state::load() {
  const auto found = files.load();
  if (!found) return found.error();
  if (!*found) return {};
  auto read = remoting::read_access_file(**found);
  if (!read) return read.error();
  made = std::move(*read);
  return {};
}

using keeper_inbox = extended_handle<access_keeper_handle, void(look_at_file)>;
using keeper_pointer = keeper_inbox::stateful_pointer<keeper_state>;

void look(keeper_pointer self) {
  auto& state = self->state;
  const auto before = state.text;
  const auto problem = state.read_file();
  if (problem)
    log::error("users-unreadable",
               "plain_acl.yml was changed and cannot be used, so the users "
               "stay as they were: ",
               sentence(problem));
  else if (state.text != before) {
    log::info("users-changed", "plain_acl.yml was read again; it has ",
              state.from_file.users.size(), " users");
    state.publish();
  }
  self->delayed_send(self, between_looks, look_at_file{});
}

access_answer serve(keeper_state& state, const access_request& request) {
  auto changed = state.made;
  auto result = administer(changed, state.from_file, request);
  if (changed == state.made) return result;
  if (const auto saved = state.files.save(remoting::access_file(changed)); !saved)
    return {static_cast<std::int32_t>(remoting::response_code::system_error),
            sentence(saved.error()),
            {}};
  state.made = std::move(changed);
  state.publish();
  return result;
}

keeper_inbox::behavior_type keeper(keeper_pointer self, keeper_state start) {
  make_safe(self);
  self->state = std::move(start);
  self->delayed_send(self, between_looks, look_at_file{});
  return {
    [=](const access_request& request) { return serve(self->state, request); },
    [=](look_at_file) { look(self); },
  };
}

} // namespace

caf::expected<access_keeper> spawn_access_keeper(caf::actor_system& system, access_files files,
                                                 const std::string& first_user) {
  keeper_state start;
  start.files = std::move(files);
  start.desk = std::make_shared<access_desk>();
  if (auto problem = start.read_file())
    return make_error(errc::invalid_parameter, "plain_acl.yml: " + sentence(problem));
  if (auto problem = start.load())
    return make_error(errc::invalid_parameter, "the file of users: " + sentence(problem));
  if (const auto colon = first_user.find(':');
      colon != std::string::npos && start.made.users.empty())
    start.made.users[first_user.substr(0, colon)] = {first_user.substr(colon + 1), true};
  start.publish();
  auto desk = start.desk;
  return access_keeper{
    caf::actor_cast<access_keeper_handle>(system.spawn<caf::detached>(keeper, std::move(start))),
    std::move(desk)};
}

} // namespace cafmq::gateway
