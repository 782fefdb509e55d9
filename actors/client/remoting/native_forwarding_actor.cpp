#include "actors/client/remoting/native_forwarding_actor.hpp"

#include <caf/response_promise.hpp>
#include <utility>

#include "messages/requests/request_rows.hpp"

namespace cafmq::remote {

namespace {

native_reader native_responder(const request_row* row, caf::response_promise promise) {
  return [row, promise = std::move(promise)](const caf::expected<std::string_view>& body) mutable {
    if (!body) return promise.deliver(body.error());
    if (row->response == nullptr) return promise.deliver(caf::unit);
    auto response = detail::carry_as_message({*row->response});
    if (auto problem =
          remoting::decode_native(*row->response, *body, SIZE_MAX, response.get_mutable(0)))
      return promise.deliver(std::move(problem));
    promise.deliver(std::move(response));
  };
}

} // namespace

void forward_native_requests(caf::scheduled_actor* self, native_sender send) {
  self->set_default_handler(
    [send = std::move(send)](caf::scheduled_actor* who,
                             caf::message_view& message) -> caf::result<caf::message> {
      const auto* row = find_request_row(message.content());
      if (row == nullptr) {
        if (who->current_message_id().is_request()) return remoting::nodes_only_error();
        return caf::message{};
      }
      call what{remoting::request_code::native_request, remoting::native_fields(row->name),
                remoting::encode_native(*row->request, message.content().get(0))};
      send(std::move(what), native_responder(row, who->make_response_promise()));
      return caf::delegated<caf::message>{};
    });
}

remote_calls::reader body_reader(native_reader then) {
  return [then = std::move(then)](const remoting::command& response) {
    if (auto refused = remoting::error_in_native(response)) return then(std::move(refused));
    then(response.body);
  };
}

} // namespace cafmq::remote
