#pragma once

#include <array>
#include <cstddef>
#include <google/protobuf/arena.h>

namespace cafmq::gateway::grpc {

/// A protobuf message that lives on the stack with all its parts, unless it is large. Only the
/// contents of long strings are allocated.
template <class Message>
class on_stack {
public:
  Message& operator*() { return *message_; }
  Message* operator->() { return message_; }

private:
  alignas(std::max_align_t) std::array<char, 2'048> block_;
  google::protobuf::Arena arena_{block_.data(), block_.size()};
  Message* message_ = Message::default_instance().New(&arena_);
};

} // namespace cafmq::gateway::grpc
