#pragma once

#include <map>
#include <mutex>
#include <set>

#include "actors/broker/store/sealed/retained_file.hpp"
#include "actors/broker/store/tier/tier_catalog.hpp"
#include "messages/byte_block.hpp"

namespace cafmq {

inline constexpr const char* popped_folder = "popped";

using queue_entry = std::pair<local_queue, queue_offset>;

/// The popped and unacknowledged messages that are neither in the log nor retained.
struct tier_pops {
  std::shared_ptr<const tier_catalog> catalog;
  std::set<queue_entry> open{};
};

/// This replica's copies of such messages, so that their redelivery needs no bucket. The tier keeps
/// the originals, so a lost or corrupt copy is fetched again. Each file is named after the upload
/// that its records are from, and counts only while the catalog lists that. One thread changes the
/// copies, and any thread finds them.
class popped_copies {
public:
  explicit popped_copies(store_directory& directory) : directory_(directory) {}

  struct copy {
    std::shared_ptr<const retained_file> file;
    std::string path;
    retained_record record;
  };
  std::optional<copy> find(const tier_catalog& catalog, const queue_entry& entry) const;

  /// Deletes the files without an open message. Returns the messages that lack a copy.
  std::set<queue_entry> review(const tier_pops& pops);
  /// It follows a `review` of the catalog. Error: io_error.
  caf::expected<void> add(const tier_catalog& catalog, const delay_levels& delays,
                          const std::vector<byte_block>& records);

private:
  using record_map = std::map<log_position, std::span<const std::uint8_t>>;

  void load(const std::string& path);
  caf::expected<void> write(const tier_range& range, const delay_levels& delays,
                            record_map records);
  void remove_unused_files();

  store_directory& directory_;
  bool is_loaded_ = false;
  std::set<std::string> paths_;
  mutable std::mutex mutex_; ///< for `copies_`; never held during I/O
  mutable std::map<queue_entry, copy> copies_;
};

} // namespace cafmq
