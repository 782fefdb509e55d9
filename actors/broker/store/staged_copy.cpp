#include "actors/broker/store/staged_copy.hpp"

#include "messages/codec/record.hpp"

namespace cafmq {

namespace {

constexpr const char* staged_folder = "staged";
/// The source keeps its tombstones for an hour after a read.
constexpr std::chrono::minutes staging_pause_max{30};

std::string staged_path(std::int64_t number) {
  return std::string{staged_folder} + "/" + std::to_string(number);
}

} // namespace

caf::expected<log_position> staged_copy::add(message_store& store, const log_extent& source,
                                             std::span<const std::uint8_t> records,
                                             time_point now) {
  if (records.empty()) {
    if (files_ == 0 || source.epochs != epochs_ || now - added_at_ >= staging_pause_max)
      if (auto discarded = discard(store); !discarded) return discarded.error();
    epochs_ = source.epochs;
    return end_;
  }
  auto end = end_;
  for_each_record(records, [&](const record_view& one) { end = one.position + one.size; });
  if (end <= end_)
    return make_error(errc::store_corrupt, "the master's retained records do not continue at "
                                             + std::to_string(end_.value));
  if (store.refusal())
    return make_error(errc::io_error, "the disk has no room for a new copy beside the old one; "
                                      "free space, or empty this learner's store");
  const auto file = store.contents()->directory.create(staged_path(files_), std::ssize(records),
                                                       naming::by_next_sync);
  if (!file) return file.error();
  if (auto written = (*file)->write(0, records); !written) return written.error();
  ++files_;
  added_at_ = now;
  return end_ = end;
}

caf::expected<void> staged_copy::install(message_store& store, const begin_copy& how) {
  const auto files = std::exchange(files_, 0);
  if (how.is_anew && how.epochs == epochs_ && end_ <= how.begin)
    for (std::int64_t number = 0; number < files; ++number) {
      const auto file = store.contents()->directory.open(staged_path(number));
      if (!file) return file.error();
      if (auto mapped = (*file)->map(); !mapped) return mapped;
      if (auto added = store.append_retained((*file)->view()); !added) return added.error();
      if (auto removed = store.contents()->directory.remove(staged_path(number)); !removed)
        return removed;
    }
  return discard(store);
}

caf::expected<void> staged_copy::discard(message_store& store) {
  *this = {};
  if (const auto left = store.contents()->directory.files(staged_folder); !left || left->empty())
    return caf::unit;
  return store.contents()->directory.remove(staged_folder);
}

} // namespace cafmq
