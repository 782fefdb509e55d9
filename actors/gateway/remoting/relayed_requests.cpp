#include "actors/gateway/remoting/relayed_requests.hpp"

#include <iterator>
#include <string>

#include "messages/append_bytes.hpp"

namespace cafmq::gateway {

namespace {

constexpr std::size_t relayed_requests_max = 64;

remoting::command_fields copied_fields(const remoting::command& from) {
  remoting::command_fields result;
  result.reserve(from.fields.size());
  for (const auto& [name, value] : from.fields)
    result.emplace_back(name, value);
  return result;
}

} // namespace

void relayed_requests::append_for_client(std::vector<char>& frames, std::uint64_t tunnel,
                                         const remoting::command& request) {
  if (request.is_oneway()) {
    append_bytes(frames, request.frame);
    return;
  }
  if (open_.size() == relayed_requests_max) open_.erase(std::prev(open_.end()));
  open_[--last_opaque_] = {tunnel, request.opaque};
  remoting::append_request(frames, request.format,
                           static_cast<remoting::request_code>(request.code), last_opaque_, 0,
                           copied_fields(request), request.body);
}

std::optional<relayed_requests::broker_reply>
relayed_requests::take_reply(const remoting::command& reply) {
  const auto asked = open_.extract(reply.opaque);
  if (asked.empty()) return std::nullopt;
  broker_reply result{asked.mapped().tunnel};
  remoting::append_answer(result.frame, {reply.format, asked.mapped().opaque},
                          {static_cast<remoting::response_code>(reply.code),
                           std::string{reply.remark}, copied_fields(reply)},
                          reply.body);
  return result;
}

} // namespace cafmq::gateway
