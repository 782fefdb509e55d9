#pragma once

#include <caf/expected.hpp>
#include <caf/typed_response_promise.hpp>
#include <functional>
#include <optional>
#include <utility>

#include "messages/send_receipt.hpp"

namespace cafmq {

/// Takes the result of a send to its sender, or to a function in the broker's actor.
class send_responder {
public:
  using promise = caf::typed_response_promise<send_receipt>;
  using callback = std::function<void(const caf::expected<send_receipt>&)>;

  explicit send_responder(promise sender) : sender_(std::move(sender)) {}
  explicit send_responder(callback then) : then_(std::move(then)) {}

  /// Null: it is a function.
  promise* sender() { return sender_ ? &*sender_ : nullptr; }

  void deliver(caf::expected<send_receipt> result) {
    if (!sender_)
      then_(result);
    else if (result)
      sender_->deliver(std::move(*result));
    else
      sender_->deliver(std::move(result.error()));
  }

private:
  std::optional<promise> sender_;
  callback then_;
};

} // namespace cafmq
