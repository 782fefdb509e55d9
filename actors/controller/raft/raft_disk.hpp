#pragma once

#include <caf/error.hpp>
#include <caf/expected.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "actors/broker/store/store_directory.hpp"
#include "actors/controller/raft/raft_codec.hpp"

namespace cafmq {

/// What a controller may never forget: in which term it is, whom it has voted for there, and the
/// log that it shares with the others.
struct raft_memory {
  std::uint64_t term = 0;
  std::uint64_t vote = 0; ///< 0: nobody yet
  /// It has lost its disk once, and takes part in no election before it has agreed to an entry of
  /// this term; 0: it takes part.
  std::uint64_t silent_until = 0;
  std::optional<raft_image> image;
  std::uint64_t first_index = 1; ///< of `records`
  std::vector<raft_record> records;

  std::uint64_t end_index() const { return first_index + records.size(); }
  /// 0: it is not there any more, or not yet.
  std::uint64_t term_of(std::uint64_t index) const;

  bool operator==(const raft_memory&) const = default;
};

/// The disk of a controller: one file, `journal`, with the whole memory at its beginning and each
/// change behind it. What it was told is on the disk when it returns.
///
/// After an error nobody knows what the disk has. It writes nothing more then, and only a new
/// start, which reads it, goes on.
class raft_disk {
public:
  explicit raft_disk(store_directory& directory, std::string path = "journal")
      : directory_(directory), path_(std::move(path)) {}

  /// Reads what is there, if anything. Errors: io_error, store_locked, store_corrupt.
  caf::expected<void> open();
  bool is_open() const { return is_open_; }
  const raft_memory& memory() const { return memory_; }

  caf::expected<void> save_vote(std::uint64_t term, std::uint64_t candidate);
  caf::expected<void> save_silence(std::uint64_t until);
  caf::expected<void> append(std::vector<raft_record> records);
  /// Drops the records from `index` on.
  caf::expected<void> cut(std::uint64_t index);
  /// The image takes the place of the records before `keep_from`, or of all. Pre: nothing is
  /// missing between the two.
  caf::expected<void> save_image(raft_image image, std::optional<std::uint64_t> keep_from);

private:
  struct voted {
    std::uint64_t term, candidate, silent_until;
  };
  struct appended {
    std::vector<raft_record> records;
  };
  struct shortened {
    std::uint64_t index;
  };
  using change = std::variant<raft_memory, voted, appended, shortened>;

  static std::string write(const change& what);
  static std::optional<change> read(std::string_view bytes);
  caf::expected<void> replay(std::string_view journal);
  void apply(change what);
  caf::expected<void> save(change what);
  caf::expected<void> write_behind(const std::string& block);
  caf::expected<void> rewrite();

  store_directory& directory_;
  std::string path_;
  bool is_open_ = false;
  raft_memory memory_;
  store_file_ptr file_;
  std::int64_t end_ = 0; ///< where the next change goes
  caf::error problem_;   ///< of the write that failed
};

} // namespace cafmq
