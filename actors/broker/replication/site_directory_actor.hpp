#pragma once

#include <caf/actor_clock.hpp>
#include <caf/fwd.hpp>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/rules/site_rules.hpp"
#include "messages/connector.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// What the name servers of both sites say about one broker name. It lives in the state of an
/// actor, which passes on its down messages.
class site_directory {
public:
  struct site {
    connector_handle connector;
    std::vector<std::string> name_servers;
  };

  /// `on_site_response` is called after each response.
  site_directory(caf::scheduled_actor* self, const site& own, const site& other,
                 std::function<void()> on_site_response);

  /// Reports to the own name servers, and asks the others. One that owes a response is left out.
  void poll(const report_site& report);
  void take_down(const caf::actor_addr& who);

  site_view view() const;
  /// The broker names of the other site that this one does not copy, as far as that one responds.
  std::set<broker_name> uncopied_names() const;
  /// The registered master of the other site, or of the own one if there is no other.
  std::string registered_master() const;
  /// One of the other site that is ready; empty: there is none. They take turns, so that the own
  /// name servers learn of them all.
  std::string ready_name_server() const;
  /// A name server of each site has responded, or all of that site have failed.
  bool has_asked_all() const;
  /// Whether `step` must wait; call it for each step. The other site's learners can have a
  /// generation that this site has just begun. So only an own listing that was requested afterwards
  /// shows that a replica has missed a move. It does not wait for name servers that have failed.
  bool awaits_own_listing(const site_role& role, const site_step& step);
  /// Why no name server of the other site responds; empty: one does, or none has failed yet.
  std::string failure() const;

private:
  using time_point = caf::actor_clock::time_point;

  struct server {
    std::string address;
    bool is_own = false;
    connector_handle connector;
    name_server_handle handle{}; ///< monitored; null: not connected
    bool is_asked = false;
    time_point next_dial{};
    std::optional<site_listing> listing{};
    time_point requested{}; ///< of `listing`
    time_point heard{};
    std::string failure{}; ///< of the last attempt
  };

  void ask(std::size_t index, const report_site& report);
  void fail(std::size_t index, const caf::error& why);
  bool responds(const server& one) const;

  caf::scheduled_actor* self_;
  std::vector<server> servers_;
  std::optional<time_point> seems_outdated_since_;
  std::function<void()> on_site_response_;
};

} // namespace cafmq
