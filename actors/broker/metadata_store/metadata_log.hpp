#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "messages/message.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq {

/// Reads the metadata records that a log holds, whether they are confirmed or not.
struct metadata_log {
  struct record {
    log_position position;
    std::string body;
  };

  /// Null: there is no log, and the files hold everything.
  std::function<queue_offset()> end{};
  /// nullopt: it is corrupt or has expired.
  std::function<std::optional<record>(queue_offset)> read{};
  /// Where the first corrupt bytes of any topic are, from a position on.
  std::function<std::optional<log_position>(log_position)> first_damage{};
  std::function<bool()> has_messages{};
  std::size_t record_bytes_max = std::size_t{256} * 1024;
};

/// As a `store_view` has it.
template <class View>
metadata_log metadata_log_of(const std::shared_ptr<View>& view, std::size_t record_bytes_max) {
  const local_queue queue{{std::string{metadata_topic}}, {0}};
  return {[=] { return view->max(queue); },
          [=](queue_offset offset) -> std::optional<metadata_log::record> {
            auto found = view->read_body(queue, offset);
            if (!found) return std::nullopt;
            return metadata_log::record{found->first, std::move(found->second)};
          },
          [=](log_position from) -> std::optional<log_position> {
            for (const auto& [begin, end] : view->damage())
              if (end > from) return begin;
            return std::nullopt;
          },
          [=] { return view->has_messages(); }, record_bytes_max};
}

/// Names the last metadata record of a log, and so everything before it.
struct log_mark {
  queue_offset end;      ///< behind that record; 0: there is none
  log_position position; ///< of that record
  std::uint32_t crc = 0; ///< of its body

  bool operator==(const log_mark&) const = default;
};

} // namespace cafmq
