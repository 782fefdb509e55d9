#pragma once

#include <caf/actor_cast.hpp>
#include <caf/detail/behavior_impl.hpp>
#include <caf/duration.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/response_type.hpp>
#include <caf/scheduled_actor.hpp>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include "messages/message_carrier.hpp"

// `make_request(self, to, timeout, request).then(on_reply, on_error)` means the same as CAF's
// `self->request(...).then(...)`. CAF instantiates a tuple and two pattern matchers at each call;
// here the matching is compiled once, and `self` may be any actor.

namespace cafmq {

namespace detail {

/// Matches a response against one type and against errors.
class response_matcher : public caf::detail::behavior_impl {
public:
  explicit response_matcher(const std::type_info& reply);
  ~response_matcher() override;

  using behavior_impl::invoke;
  caf::match_case::result invoke(caf::detail::invoke_result_visitor& done,
                                 caf::type_erased_tuple& response) override;

private:
  virtual void on_reply(void* reply) = 0;
  virtual void on_error(caf::error& why) = 0;

  const std::type_info& reply_;
};

template <class Reply, class OnReply, class OnError>
class response_callbacks final : public response_matcher {
public:
  response_callbacks(OnReply&& reply, OnError&& error)
      : response_matcher(typeid(Reply)), on_reply_(std::move(reply)), on_error_(std::move(error)) {}

private:
  void on_reply(void* reply) override { on_reply_(*static_cast<Reply*>(reply)); }
  void on_error(caf::error& why) override { on_error_(why); }

  OnReply on_reply_;
  OnError on_error_;
};

/// Returns the id of the response.
caf::message_id enqueue_request(caf::scheduled_actor* self, caf::actor_control_block* to,
                                const caf::duration& timeout, caf::mailbox_element_ptr request);
/// Takes ownership of `matcher`.
void await_response(caf::scheduled_actor* self, caf::message_id id, response_matcher* matcher);

} // namespace detail

/// What `Handle` responds to `Request`.
template <class Handle, class Request>
using reply_to = caf::detail::tl_head_t<caf::response_type_t<typename Handle::signatures, Request>>;

template <class Reply>
class [[nodiscard]] pending_response {
public:
  pending_response(caf::scheduled_actor* self, caf::message_id id) : self_(self), id_(id) {}

  /// The actor calls exactly one of the two, unless it exits first.
  template <class OnReply, class OnError>
  void then(OnReply on_reply, OnError on_error) const {
    detail::await_response(self_, id_,
                           new detail::response_callbacks<Reply, OnReply, OnError>{
                             std::move(on_reply), std::move(on_error)});
  }

private:
  caf::scheduled_actor* self_;
  caf::message_id id_;
};

/// `timeout` is a duration or `caf::infinite`. The latter is safe within a process, because an
/// actor that exits fails the requests that it has not responded to.
template <class Handle, class Timeout, class Request>
pending_response<reply_to<Handle, std::remove_cvref_t<Request>>>
make_request(caf::scheduled_actor* self, const Handle& to, const Timeout& timeout,
             Request&& request) {
  return {self, detail::enqueue_request(
                  self, caf::actor_cast<caf::actor_control_block*>(to), caf::duration{timeout},
                  caf::make_mailbox_element(nullptr, {}, {}, std::forward<Request>(request)))};
}

} // namespace cafmq
