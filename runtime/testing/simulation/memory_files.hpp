#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "messages/errors.hpp"

namespace cafmq::simulation {

/// A config/ directory in memory, which survives the restart of a broker. `is_failing` refuses
/// every write.
struct memory_files {
  std::map<std::string, std::string> files;
  bool is_failing = false;
  int writes = 0;
  bool is_deaf = false; ///< the process has died: what it still writes has no effect
  std::function<void(const std::string& name)> on_replace{}; ///< before a file is replaced
  std::function<void()> on_write{}; ///< likewise, for a disk that takes its time

  /// The port; it holds on to `self`.
  static metadata_files port(const std::shared_ptr<memory_files>& self) {
    metadata_files result;
    result.read = [self](const std::string& name) -> caf::expected<std::optional<std::string>> {
      auto found = self->files.find(name);
      if (found == self->files.end()) return std::optional<std::string>{};
      return std::optional<std::string>{found->second};
    };
    result.replace = [self](const std::string& name,
                            const std::string& text) -> caf::expected<void> {
      if (self->on_replace && !self->is_deaf) self->on_replace(name);
      if (self->is_deaf) return caf::unit;
      if (self->on_write) self->on_write();
      if (self->is_failing) return make_error(errc::io_error, "the disk is full");
      ++self->writes;
      if (self->files.count(name) > 0) self->files[name + ".bak"] = self->files[name];
      self->files[name] = text;
      return caf::unit;
    };
    result.set_aside = [self](const std::string& name) {
      auto node = self->files.extract(name);
      node.key() = name + ".unreadable";
      self->files.insert(std::move(node));
    };
    return result;
  }
};

} // namespace cafmq::simulation
