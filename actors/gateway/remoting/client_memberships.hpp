#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <span>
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
    if (code == remoting::request_code::heart_beat) note_heartbeat(request.frame);
    if (code == remoting::request_code::unregister_client) note_farewell(request.frame);
  }

  void note_heartbeat(std::span<const char> frame) {
    frames_ = std::vector<char>(frame.begin(), frame.end());
  }

  void note_farewell(std::span<const char> frame) {
    if (frames_.empty()) return;
    if (frames_.size() + frame.size() > bytes_max) return frames_.clear(); // until a heartbeat
    std::ranges::copy(frame, std::back_inserter(frames_));
  }

  const std::vector<char>& frames() const { return frames_; }

private:
  static constexpr std::size_t bytes_max = std::size_t{1024} * 1024;

  std::vector<char> frames_;
};

} // namespace cafmq::gateway
