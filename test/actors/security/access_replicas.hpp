#pragma once

#include <doctest/doctest.h>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "actors/name_server/name_server_actor.hpp"
#include "actors/security/access_keeper_actor.hpp"
#include "actors/security/internal_requests.hpp"
#include "messages/admin/controller_status.hpp"
#include "support/deterministic_system.hpp"

namespace cafmq::test {

/// A name server, a controller, and replicas of broker-a that consist of their access keepers.
/// Replica N has the address "N".
class access_replicas {
public:
  struct replica {
    std::optional<std::string> disk;
    bool is_disk_full = false;
    bool is_silent = false;
    bool fails = false;
    bool has_users = true;
    gateway::access_keeper keeper;
    caf::actor front_door;
  };

  access_replicas() {
    name_server = spawn_name_server(system.system(), {});
    controller_ = system.spawn([this]() -> caf::behavior {
      return {[this](get_controller_status) {
        return controller_status{1, 1, 1, {{{"broker-a"}, 1, 1, "1", in_sync, 1}}, {}};
      }};
    });
    connector_ = system.spawn([this] { return connector(); });
  }

  /// As a broker does: it catches up, and then registers.
  void start(int id) {
    auto& one = replicas[id];
    const auto address = std::to_string(id);
    auto keeper =
      gateway::spawn_access_keeper(system.system(), {sources_of(one),
                                                     {caf::actor_cast<connector_handle>(connector_),
                                                      {"names"},
                                                      {"controller"},
                                                      "shop",
                                                      "broker-a",
                                                      id,
                                                      address},
                                                     system.clock(),
                                                     placement::shared_thread});
    REQUIRE(keeper);
    one.keeper = *keeper;
    REQUIRE(system.await<users_exchanged>(one.keeper.handle, gateway::catch_up_users{},
                                          std::chrono::seconds{30}));
    one.front_door = system.spawn([this, &one, id, address](caf::event_based_actor* self) {
      self
        ->request(name_server, caf::infinite,
                  register_broker{{"shop"}, {"broker-a"}, id - 1, address, {}, {}, address})
        .then([](const broker_registered&) {});
      return front_door(self, one);
    });
  }

  void kill(int id) {
    system.kill(std::exchange(replicas.at(id).front_door, nullptr));
    system.kill(replicas.at(id).keeper.handle);
  }

  access_answer ask(int id, const access_request& request) {
    return *system.await<access_answer>(replicas.at(id).keeper.handle, request,
                                        std::chrono::seconds{30});
  }

  /// As a super user.
  access_answer change(int id, std::int32_t code, const std::string& user,
                       const std::string& body = {}) {
    access_request request{code, {{"username", user}}, body};
    request.caller = {"admin", "10.0.0.1", 7, true};
    return ask(id, request);
  }

  /// "name:password" of those who can log in at a replica.
  std::set<std::string> logins(int id) const {
    std::set<std::string> result;
    for (const auto& [name, user] : replicas.at(id).keeper.desk->rules()->users)
      if (user.is_enabled) result.insert(name + ":" + user.secret);
    return result;
  }

  deterministic_system system;
  local_name_server_handle name_server;
  bool is_name_server_down = false;
  std::vector<std::int64_t> in_sync;
  std::map<int, replica> replicas;

private:
  static gateway::user_sources sources_of(replica& one) {
    gateway::user_sources result;
    result.read_plain_acl = [] { return caf::expected<std::string>{std::string{}}; };
    result.load = [&one]() -> caf::expected<std::optional<gateway::stored_text>> {
      return one.disk ? std::optional{gateway::stored_text{*one.disk}} : std::nullopt;
    };
    result.save = [&one](const std::string& text) -> caf::expected<void> {
      if (one.is_disk_full) return make_error(errc::io_error, "the disk is full");
      one.disk = text;
      return caf::unit;
    };
    result.first_user = "admin:first";
    return result;
  }

  static caf::behavior front_door(caf::event_based_actor* self, replica& one) {
    const auto unanswered = std::make_shared<std::vector<caf::response_promise>>();
    const auto pass_on = [=, &one](auto request) -> caf::result<caf::message> {
      if (!one.has_users) return make_error(errc::no_permission, "this broker has no users");
      if (one.fails) return make_error(errc::system_error);
      if (one.is_silent)
        unanswered->push_back(self->make_response_promise());
      else
        self->delegate(one.keeper.handle, std::move(request));
      return caf::delegated<caf::message>{};
    };
    return {[=](const access_request& request) { return pass_on(request); },
            [=](const exchange_users& request) { return pass_on(request); },
            [=](const check_signature& request) { return pass_on(request); }};
  }

  caf::behavior connector() {
    return {
      [this](const connect_name_server&) -> caf::result<name_server_link> {
        if (is_name_server_down) return make_error(errc::broker_not_exist);
        return name_server_link{name_server};
      },
      [this](const connect_broker& to) -> caf::result<broker_link> {
        const auto& door = replicas.at(std::stoi(to.address)).front_door;
        if (!door) return make_error(errc::broker_not_exist);
        return broker_link{caf::actor_cast<broker_handle>(door)};
      },
      [this](const connect_controller&) {
        return controller_link{caf::actor_cast<controller_handle>(controller_)};
      },
    };
  }

  caf::actor controller_;
  caf::actor connector_;
};

} // namespace cafmq::test
