#pragma once

#include <caf/actor_cast.hpp>
#include <string>
#include <type_traits>

#include "actors/support/request_actor.hpp"
#include "messages/handles/broker.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/sites.hpp"

namespace cafmq {

/// Sends `request` to a master in a `learner_request`.
template <class Answer, class Request, class Then, class Fail>
void ask_as_learner(caf::scheduled_actor* self, const broker_handle& master,
                    const std::string& learner, const Request& request, const Then& then,
                    const Fail& fail, caf::duration limit = caf::infinite) {
  learner_request whole{learner, std::string{remoting::native_type<Request>},
                        remoting::encode_native(request)};
  make_request(self, master, limit, std::move(whole))
    .then(
      [=](const learner_response& response) {
        const auto answer = remoting::decode_native<Answer>(response.body, SIZE_MAX);
        answer ? then(*answer) : fail(answer.error());
      },
      Fail{fail});
}

} // namespace cafmq
