#include "messages/send_receipt.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "messages/errors.hpp"

namespace cafmq {

send_receipt receipt_of(const send_receipt& base, std::vector<stored_message> messages) {
  assert(!messages.empty());
  const auto& first = messages.front();
  send_receipt result{base.status, first.offset, first.position, first.store_timestamp,
                      first.queue};
  result.commit_micros = base.commit_micros;
  result.store_address = first.store_address;
  result.store_port = first.store_port;
  result.messages = std::move(messages);
  return result;
}

stored_message failed_message(const caf::error& why) {
  stored_message result;
  result.problem = static_cast<std::uint8_t>(code_of(why));
  result.problem_reason = static_cast<std::uint8_t>(reason_of(why));
  result.problem_text = sentence(why);
  return result;
}

caf::error failure_among(std::span<const stored_message> messages) {
  const auto has_failed = [](const stored_message& one) { return one.problem != 0; };
  const auto first = std::ranges::find_if(messages, has_failed);
  if (first == messages.end()) return {};
  const auto code = static_cast<errc>(first->problem);
  if (std::ranges::all_of(messages, [&](const auto& one) { return one.problem == first->problem; }))
    return make_error(code, static_cast<error_reason>(first->problem_reason), first->problem_text);
  return make_error(errc::outcome_unknown,
                    "message " + std::to_string(first - messages.begin() + 1)
                      + " of the batch has failed, and others may be stored: "
                      + first->problem_text);
}

} // namespace cafmq
