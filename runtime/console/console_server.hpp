#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "config/settings.hpp"

namespace cafmq {
class node;
}

namespace cafmq::web {

/// What a node serves to browsers and tools: /health, /ready, /metrics, and the pages of the
/// console. It starts before the node, so that a long recovery is not taken for a dead process.
class console_server {
public:
  /// `values`: of the node, with a section console. Throws std::runtime_error with a sentence when
  /// the port is taken, or a file cannot be used.
  explicit console_server(const settings& values);
  ~console_server();
  console_server(const console_server&) = delete;

  /// http://host:port
  std::string address() const;

  /// From now on it answers for this node, until `leave`, which waits for those who look at it.
  void show(const node& running);
  void leave();

private:
  struct inside;
  std::unique_ptr<inside> inside_;
};

} // namespace cafmq::web
