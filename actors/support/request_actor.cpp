#include "actors/support/request_actor.hpp"

#include <caf/behavior.hpp>
#include <caf/sec.hpp>

#include "actors/support/hosted_actor.hpp"

namespace cafmq::detail {

namespace {

constexpr std::size_t searched_handlers_max = 32;

/// Reads a protected member.
struct handler_count : caf::scheduled_actor {
  static std::size_t of(const caf::scheduled_actor& owner) {
    return (owner.*&handler_count::multiplexed_responses_).size();
  }
};

} // namespace

response_matcher::response_matcher(const std::type_info& reply) : reply_(reply) {}

response_matcher::~response_matcher() = default;

caf::match_case::result response_matcher::invoke(caf::detail::invoke_result_visitor& done,
                                                 caf::type_erased_tuple& response) {
  if (response.size() != 1) return caf::match_case::no_match;
  const bool is_error = response.match_element<caf::error>(0);
  if (!is_error && !response.matches(0, 0, &reply_)) return caf::match_case::no_match;
  // Callbacks may move from their argument, so they must not share it.
  auto copy = response.shared() ? caf::message::copy(response) : caf::message{};
  auto* value = copy.empty() ? response.get_mutable(0) : copy.get_mutable(0);
  if (is_error)
    on_error(*static_cast<caf::error*>(value));
  else
    on_reply(value);
  done(caf::unit);
  return caf::match_case::match;
}

caf::message_id enqueue_request(caf::scheduled_actor* self, caf::actor_control_block* to,
                                const caf::duration& timeout, caf::mailbox_element_ptr request) {
  const auto id = self->new_request_id(caf::message_priority::normal);
  if (to == nullptr) {
    self->eq_impl(id.response_id(), self->ctrl(), self->context(),
                  caf::make_error(caf::sec::invalid_argument));
    return id.response_id();
  }
  request->sender = self->ctrl();
  request->mid = id;
  to->enqueue(std::move(request), self->context());
  self->request_response_timeout(timeout, id);
  return id.response_id();
}

void await_response(caf::scheduled_actor* self, caf::message_id id, response_matcher* matcher) {
  caf::behavior handler;
  handler.assign(caf::detail::behavior_impl_ptr{matcher, false});
  auto* indexed =
    handler_count::of(*self) < searched_handlers_max ? nullptr : dynamic_cast<hosted*>(self);
  if (indexed != nullptr)
    indexed->response_handlers.emplace(id.integer_value(), std::move(handler));
  else
    self->add_multiplexed_response_handler(id, std::move(handler));
}

} // namespace cafmq::detail
