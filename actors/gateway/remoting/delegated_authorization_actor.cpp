#include "actors/gateway/remoting/delegated_authorization_actor.hpp"

#include <memory>
#include <optional>

#include "actors/gateway/session_facts.hpp"
#include "actors/security/internal_requests.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::gateway {

namespace {

/// What the brokers have said about a request.
struct broker_verdicts {
  std::optional<std::string> user; ///< one has permitted it
  caf::error refusal;              ///< one has refused it, or could not be asked
};

void ask_for_verdict(caf::scheduled_actor* self, const broker_handle& broker,
                     const check_signature& check, const std::shared_ptr<broker_verdicts>& verdicts,
                     const countdown& open) {
  constexpr std::chrono::seconds limit{2};
  make_request(self, broker, limit, check)
    .then(
      [=](const signature_checked& said) {
        if (said.refusal.empty())
          verdicts->user = said.user;
        else
          verdicts->refusal = make_error(errc::no_permission, said.refusal);
        open.finish();
      },
      [=](const caf::error& why) {
        if (code_of(why) != errc::no_permission && !verdicts->refusal) // else it has no users
          verdicts->refusal = make_error(errc::service_not_available,
                                         "no broker could authenticate the user: " + sentence(why));
        open.finish();
      });
}

} // namespace

delegated_authorization::delegated_authorization(const remoting::command& request,
                                                 const client_place& place, const topic_name& topic)
    : is_trusted_(place.is_trusted) {
  const auto address = address_of_client(place.address, place.host);
  claimed_ = {std::string{credentials_of(request, address).user}, address.text(), place.port};
  check_ = {{}, std::string{request.body}, claimed_.host, topic};
  for (const auto& [name, value] : request.fields)
    check_.fields.emplace(name, value);
}

void delegated_authorization::ask(caf::scheduled_actor* self,
                                  const std::vector<broker_handle>& brokers,
                                  const on_permitted& go_on,
                                  const std::function<void(const caf::error&)>& refuse) const {
  const auto verdicts = std::make_shared<broker_verdicts>();
  const auto decide = [=, claimed = claimed_, is_trusted = is_trusted_](const caf::error&) {
    if (verdicts->user) return go_on({*verdicts->user, claimed.host, claimed.port});
    if (!verdicts->refusal && is_trusted) return go_on({{}, claimed.host, claimed.port});
    const auto why = verdicts->refusal ? verdicts->refusal : untrusted_change();
    audit::refusal(self->clock().now(), claimed, why);
    refuse(why);
  };
  const countdown open{brokers.size(), decide};
  for (const auto& one : brokers)
    ask_for_verdict(self, one, check_, verdicts, open);
}

} // namespace cafmq::gateway
