#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "messages/admin/topic_stats.hpp"
#include "messages/codec/list_position.hpp"
#include "messages/consuming.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/message_cursor.hpp"

// The sorted parts that a `message_cursor` merges.

namespace cafmq::listing {

/// What the sources of one cursor share.
struct context {
  cluster_questions cluster;
  message_query query;
  std::optional<list_place> start{};
  std::int32_t pull_bytes = 0; ///< that one source may ask for at a time
  std::int64_t bytes = 0;      ///< of the page's budget
  std::vector<list_gap> gaps{};
  std::set<broker_name> failed{}; ///< are not asked again, since each request may take its timeout

  bool is_backward() const { return query.order == list_order::newest_first; }
  /// Where the source with this name and number begins, as far as time range and position tell.
  list_place start_of(const broker_name& broker, std::int32_t queue) const;
  /// One gap of each cause and broker is kept.
  void add_gap(list_gap gap);
  /// Adds the gap of a failed request. Throws `refused` for a missing permission.
  void add_failure(const broker_info& broker, const caf::error& why);
};

struct entry {
  list_place place;
  listed_message item;
};

class source {
public:
  source() = default;
  source(const source&) = delete;
  source& operator=(const source&) = delete;
  virtual ~source() = default;

  /// None of its remaining messages comes before this place.
  const list_place& front() const { return buffer.empty() ? bound_ : buffer.front().place; }
  bool has_ended() const { return buffer.empty() && is_exhausted_; }

  /// Does one step of reading, which may add nothing. Pre: the buffer is empty.
  virtual void fill(context& list) = 0;
  /// Frees the buffer, if it can be read again.
  virtual void rewind() {}

  std::deque<entry> buffer;

protected:
  list_place bound_; ///< behind the buffer
  bool is_exhausted_ = false;
};

/// Without a group, so that nobody notices.
pull_messages tool_pull(const cluster_questions& cluster, const local_queue& queue,
                        std::int64_t from, std::int64_t count_max);

/// Each record gets its own block, so that a message which is kept does not keep a whole response.
std::vector<received_message> split_records(const byte_block& records, const broker_name& broker);

std::unique_ptr<source> queue_source(const context& list, const broker_info& master,
                                     const queue_stats& queue);
std::unique_ptr<source> key_source(const context& list, const broker_info& master);
std::unique_ptr<source> scheduled_source(const context& list, const broker_info& master);

} // namespace cafmq::listing
