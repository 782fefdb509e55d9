#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

/// The frames that make a new session a member of its client's groups: the last heartbeat, and the
/// unregistrations since. They are replayed as they came, because they are signed.
class client_memberships {
public:
  /// Ignores all other requests.
  void note(const remoting::command& request) {
    const auto code = static_cast<remoting::request_code>(request.code);
    if (code == remoting::request_code::heart_beat) {
      frames_.assign(request.frame.begin(), request.frame.end());
    } else if (code == remoting::request_code::unregister_client && !frames_.empty()) {
      frames_.insert(frames_.end(), request.frame.begin(), request.frame.end());
      if (frames_.size() > bytes_max) frames_.clear(); // until the next heartbeat
    }
  }

  const std::vector<char>& frames() const { return frames_; }

private:
  static constexpr std::size_t bytes_max = std::size_t{1024} * 1024;

  std::vector<char> frames_;
};

} // namespace cafmq::gateway
