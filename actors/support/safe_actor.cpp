#include "actors/support/safe_actor.hpp"

#include <exception>
#include <string>

#include "actors/support/thread_name.hpp"
#include "messages/wire/unknown_message.hpp"

namespace cafmq {

void make_safe(caf::scheduled_actor* self) {
  if (self->getf(caf::abstract_actor::is_detached_flag)) name_this_thread(self->name());
  self->set_default_handler(
    [](caf::scheduled_actor* who, caf::message_view& what) -> caf::result<caf::message> {
      if (const auto& content = what.content(); content.match_elements<unknown_message>()) {
        if (!who->current_message_id().is_request()) return caf::message{};
        return unknown_request_error(content.get_as<unknown_message>(0).name);
      }
      log::warn("unknown-request-ignored", who->name(), " dropped a message of an unknown type");
      if (who->current_message_id().is_request())
        return caf::make_error(caf::sec::unexpected_message);
      return caf::message{}; // the empty result of a plain send is not sent back
    });
  self->set_error_handler([](caf::scheduled_actor* who, caf::error& what) {
    log::warn("error-ignored", who->name(), " ignored an error message: ", sentence(what));
  });
  // CAF would print it to standard output.
  self->set_exception_handler([](caf::scheduled_actor* who, std::exception_ptr& thrown) {
    std::string what;
    try {
      std::rethrow_exception(thrown);
    } catch (const std::exception& known) {
      what = known.what();
    } catch (...) {
      what = "an unknown exception";
    }
    log::error("actor-failed", "the actor ", who->name(), " exits because of ", what);
    return caf::make_error(caf::sec::runtime_error);
  });
}

} // namespace cafmq
