#pragma once

#include <functional>

#include "actors/broker/store/tier/tier_cache.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

/// Whether older messages cannot add to the result: it is full, or has the unique key.
bool is_search_complete(const std::map<log_position, byte_block>& found,
                        const query_messages& query);

/// The records of a key from `next` up to the position that was asked for.
struct key_page {
  /// One more record may exceed it.
  static constexpr std::size_t bytes_max = std::size_t{1} << 20;

  std::map<log_position, byte_block> records{};
  log_position next{}; ///< 0: there are no older ones
  bool lacks_corrupt = false;
};

/// Finds messages in the tier. Each function has the error service_not_available while `access`
/// waits for a frame, if it is null, or if a frame cannot be read. They pass over what was given
/// up.
class tier_reader {
public:
  /// A search by key costs two requests for each range.
  static constexpr std::size_t searched_ranges_max = 1'024;

  tier_reader(const tier_catalog& catalog, tier_access* access)
      : catalog_(catalog), access_(access) {}

  using record_visitor = std::function<bool(queue_offset, std::span<const std::uint8_t>)>;
  /// Calls `visit` from `from` to the end of its block, until it returns false. For an offset that
  /// `queue` lists, like the next two. Returns `from`, or else where its lost messages end.
  caf::expected<queue_offset> read(const tier_queue& queue, queue_offset from,
                                   const record_visitor& visit);
  void read_ahead(const tier_queue& queue, queue_offset from);
  /// The store time of the first message in the block, which is not fetched.
  caf::expected<wall_time_ms> rough_time(const tier_queue& queue, queue_offset offset);

  /// The first offset whose store time is not `is_before`.
  caf::expected<queue_offset> search(const tier_queue& queue,
                                     const std::function<bool(wall_time_ms)>& is_before);
  /// Empty: no record begins there.
  caf::expected<byte_block> at(log_position position);
  /// The newest records with the key in the ranges that begin before `before`. Error:
  /// invalid_parameter, if the time range is too wide.
  caf::expected<std::map<log_position, byte_block>>
  find(const query_messages& query, std::int32_t key_hash, log_position before);
  /// Searches only a few ranges. Pre: `query.page`.
  caf::expected<key_page> find_page(const query_messages& query, std::int32_t key_hash);

private:
  struct place {
    const tier_range* range = nullptr;
    std::span<const tier_block> blocks; ///< from the one with the offset on; none: it is lost
    queue_offset end;                   ///< the next block begins here
  };
  /// Ascending.
  std::vector<const tier_range*> ranges_to_search(const query_messages& query,
                                                  log_position before) const;
  const tier_frame* need(const frame_address& address);
  bool is_skipped(const frame_address& address) const;
  caf::error not_readable() const;
  std::optional<place> locate(const tier_queue& queue, queue_offset offset);
  std::optional<std::vector<std::uint32_t>> look_up(const tier_range& range, std::uint32_t hash);
  using block_filter = std::function<bool(const tier_block&)>;
  bool visit_candidates(
    const tier_range& range, std::uint32_t hash, const block_filter& is_wanted,
    const std::function<void(const record_view&, std::span<const std::uint8_t>)>& visit);

  const tier_catalog& catalog_;
  tier_access* access_;
  mutable bool has_skipped_ = false;
};

} // namespace cafmq
