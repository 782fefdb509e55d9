#include <algorithm>
#include <array>
#include <utility>

#include "actors/broker/store/indexes/key_index.hpp"
#include "actors/broker/store/indexes/key_index_format.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/crc32.hpp"

// One file of the key index, and its chains of entries.

namespace cafmq {

namespace {

using index_format::block_of_entry;
using index_format::block_of_slot;
using index_format::decode_entry;
using index_format::entries_per_block;
using index_format::entry_at;
using index_format::entry_bytes;
using index_format::header_bytes;
using index_format::slot_bytes;
using index_format::slots_per_page;

/// Entries that gather in memory before they are written.
constexpr std::size_t entries_worth_writing = 8192;
constexpr std::int32_t entries_per_read = 65'536;
static_assert(entries_per_read % entries_per_block == 0);

caf::expected<std::int32_t> read_slot(const store_file& file, std::int32_t slot) {
  std::array<std::uint8_t, slot_bytes> bytes;
  if (auto done = file.read(header_bytes + slot_bytes * slot, bytes); !done) return done.error();
  return load_big_endian<std::int32_t>(bytes.data());
}

/// False when nothing older in the chain is asked for.
bool take(const index_chain::entry& e, wall_time_ms begin_time, const index_query& query,
          std::vector<log_position>& found) {
  if (--query.steps_left < 0) query.stopped_at = {e.position};
  if (query.steps_left < 0 || e.seconds < 0) return false;
  // The stored time is cut to seconds, so that an entry may be up to a second newer than it says.
  auto time = begin_time + e.seconds * 1000ll;
  if (time + 999 < query.begin) return false;
  if (e.hash == query.hash && time <= query.end && e.position < query.before.value)
    found.push_back({e.position});
  query.is_full = found.size() >= query.count_max;
  return !query.is_full;
}

/// The entries of a frequent key lie close together, so one read can serve many steps of a chain.
class entry_window {
public:
  entry_window(const index_chain& chain, bool reads_ahead)
      : chain_(chain), reads_ahead_(reads_ahead) {}

  caf::expected<index_chain::entry> at(std::int32_t number) {
    if (number < first_ || number >= end_) {
      const bool is_near = reads_ahead_ && number < first_ && first_ - number < entries_max / 4;
      const auto first = is_near ? std::max(number + 1 - entries_max, 1) : number;
      const auto bytes = std::span{bytes_}.first(offset_of(number + 1 - first));
      first_ = end_ = 0;
      if (auto done = chain_.file->read(entry_at(chain_.config, first), bytes); !done)
        return done.error();
      first_ = first;
      end_ = number + 1;
    }
    return decode_entry(bytes_.data() + offset_of(number - first_));
  }

private:
  static constexpr std::int32_t entries_max = 256;

  static std::size_t offset_of(std::int32_t entries) {
    return static_cast<std::size_t>(entries) * entry_bytes;
  }

  const index_chain& chain_;
  bool reads_ahead_;
  std::int32_t first_ = 0, end_ = 0;
  std::array<std::uint8_t, std::size_t{entries_max} * entry_bytes> bytes_; // NOLINT(*-member-init)
};

/// The entry of the chain at which an earlier search has stopped, else `newest`. Entries are in the
/// order of the log. Corruption can only hide it, because the caller verifies the result.
caf::expected<std::int32_t> entry_to_resume(const index_chain& chain, std::int32_t newest,
                                            log_position before) {
  if (before.value == INT64_MAX) return newest;
  const auto last = std::min(newest, chain.written - 1);
  entry_window entries{chain, false};
  std::int32_t low = 1;
  for (auto high = last + 1; low < high;) {
    const auto middle = low + (high - low) / 2;
    const auto entry = entries.at(middle);
    if (!entry) return entry.error();
    if (entry->position < before.value - 1)
      low = middle + 1;
    else
      high = middle;
  }
  auto found = newest;
  for (; low <= last; ++low) {
    const auto entry = entries.at(low);
    if (!entry) return entry.error();
    if (entry->position > before.value || entry->position < before.value - 1) break;
    if (index_format::slot_of(chain.config, entry->hash) == chain.slot) found = low;
  }
  return found;
}

} // namespace

caf::expected<void> index_chain::find(const index_query& query,
                                      std::vector<log_position>& found) const {
  for (const auto& e : unwritten)
    if (!take(e, begin_time, query, found)) return caf::unit;
  auto verified = SIZE_MAX;
  const auto enter_block = [&](std::size_t block) -> caf::expected<void> {
    if (!verify || std::exchange(verified, block) == block) return caf::unit;
    return verify(block);
  };
  if (auto intact = enter_block(block_of_slot(slot)); !intact) return intact;
  auto number = newest.value_or(0);
  if (!newest) {
    auto stored = read_slot(*file, slot);
    if (!stored) return stored.error();
    number = *stored;
  }
  const auto resumed = entry_to_resume(*this, number, query.before);
  if (!resumed) return resumed.error();
  constexpr std::size_t short_search_max = 64;
  entry_window entries{*this, query.count_max > short_search_max};
  for (number = *resumed; number > 0 && number < written;) {
    if (auto intact = enter_block(block_of_entry(config, number)); !intact) return intact;
    const auto e = entries.at(number);
    if (!e) return e.error();
    if (verify && index_format::slot_of(config, e->hash) != slot) return corrupt_index();
    if (!take(*e, begin_time, query, found) || e->older >= number) break;
    number = e->older;
  }
  return caf::unit;
}

index_file::index_file(store_file_ptr file, const key_index_config& config)
    : file_(std::move(file)), config_(config) {
  const std::vector<std::uint8_t> zeros(slots_per_page * slot_bytes);
  auto& pages = checksums_.blocks;
  pages.assign(index_format::slot_blocks(config_), crc32(zeros));
  pages.back() = crc32({zeros.data(), static_cast<std::size_t>(range_of(pages.size() - 1).bytes)});
}

index_file::checked_range index_file::range_of(std::size_t block) const {
  const auto pages = index_format::slot_blocks(config_);
  if (block < pages) {
    if (slots_) return {};
    const auto first = static_cast<std::int32_t>(block) * slots_per_page;
    return {index_format::slot_at(first),
            std::min(slots_per_page, config_.slots - first) * slot_bytes, checksums_.of(block)};
  }
  const auto first = 1 + static_cast<std::int32_t>(block - pages) * entries_per_block;
  if (first >= written_) return {};
  return {entry_at(config_, first), std::min(entries_per_block, written_ - first) * entry_bytes,
          checksums_.of(block)};
}

caf::expected<std::uint32_t> index_file::read_crc(const checked_range& range) const {
  std::vector<std::uint8_t> bytes(static_cast<std::size_t>(range.bytes));
  if (auto done = file_->read(range.at, bytes); !done) return done.error();
  return crc32(bytes);
}

caf::expected<void> index_file::load_header() {
  std::array<std::uint8_t, header_bytes> bytes;
  if (auto done = file_->read(0, bytes); !done) return done.error();
  const auto stored = index_format::decode_header(bytes.data());
  begin_time_ = stored.begin_time;
  end_time_ = stored.end_time;
  begin_position_ = stored.begin_position;
  end_position_ = stored.end_position;
  used_slots_ = stored.used_slots;
  count_ = std::clamp(stored.count, 1, config_.entries);
  written_ = count_;
  checksums_ = {};
  return caf::unit;
}

void index_file::make_slots() {
  slots_.reset(static_cast<std::int32_t*>(
    std::calloc(static_cast<std::size_t>(config_.slots), sizeof(std::int32_t))));
  dirty_pages_.assign(static_cast<std::size_t>(config_.slots / slots_per_page) + 1, false);
}

caf::expected<void> index_file::load_slots() {
  make_slots();
  std::vector<std::uint8_t> page(slots_per_page * slot_bytes);
  for (std::int32_t first = 0; first < config_.slots; first += slots_per_page) {
    auto count = std::min(slots_per_page, config_.slots - first);
    auto bytes = std::span{page}.first(static_cast<std::size_t>(count * slot_bytes));
    if (auto done = file_->read(header_bytes + slot_bytes * first, bytes); !done)
      return done.error();
    const auto crc = crc32(bytes), expected = checksums_.of(block_of_slot(first));
    // New entries would link to what a corrupt slot says.
    if (expected != index_checksums::unknown && crc != expected) return truncate({INT64_MAX});
    checksums_.set(block_of_slot(first), crc);
    for (std::int32_t i = 0; i < count; ++i)
      if (auto number = load_big_endian<std::int32_t>(page.data() + i * slot_bytes);
          number > 0 && number < count_)
        slots_[static_cast<std::size_t>(first) + static_cast<std::size_t>(i)] = number;
  }
  return caf::unit;
}

void index_file::set_slot(std::int32_t slot, std::int32_t number) {
  auto& newest = slots_[static_cast<std::size_t>(slot)];
  if (newest == 0) ++used_slots_;
  newest = number;
  dirty_pages_[static_cast<std::size_t>(slot / slots_per_page)] = true;
}

void index_file::put(std::int32_t hash, log_position position, wall_time_ms store_time) {
  if (!slots_) make_slots();
  if (count_ == 1) {
    begin_time_ = store_time;
    begin_position_ = position.value;
  }
  auto slot = hash % config_.slots;
  auto seconds =
    begin_time_ > 0 ? std::clamp<std::int64_t>((store_time - begin_time_) / 1000, 0, INT32_MAX) : 0;
  tail_.push_back({hash, position.value, static_cast<std::int32_t>(seconds),
                   slots_[static_cast<std::size_t>(slot)]});
  set_slot(slot, count_);
  ++count_;
  end_time_ = store_time;
  end_position_ = position.value;
}

void index_file::expect(std::int32_t hash) const {
  if (slots_) __builtin_prefetch(&slots_[static_cast<std::size_t>(hash % config_.slots)], 1);
}

caf::expected<void> index_file::write_entries() {
  if (tail_.empty()) return caf::unit;
  std::vector<std::uint8_t> bytes(tail_.size() * entry_bytes);
  auto* to = bytes.data();
  for (const auto& e : tail_) {
    store_big_endian(to, e.hash);
    store_big_endian(to + 4, e.position);
    store_big_endian(to + 12, e.seconds);
    store_big_endian(to + 16, e.older);
    to += entry_bytes;
  }
  if (auto done = file_->write(entry_at(config_, written_), bytes); !done) return done.error();
  for (std::span<const std::uint8_t> rest{bytes}; written_ < count_;) {
    const auto block = block_of_entry(config_, written_);
    const auto before = (written_ - 1) % entries_per_block;
    const auto count = std::min(entries_per_block - before, count_ - written_);
    const auto part = rest.first(static_cast<std::size_t>(count * entry_bytes));
    if (before == 0 || checksums_.of(block) != index_checksums::unknown)
      checksums_.set(block, crc32(part, before == 0 ? 0 : checksums_.of(block)));
    rest = rest.subspan(part.size());
    written_ += count;
  }
  has_unsaved_checksums = true;
  tail_.clear();
  return caf::unit;
}

caf::expected<void> index_file::write_many_entries() {
  return tail_.size() < entries_worth_writing ? caf::unit : write_entries();
}

std::vector<std::uint8_t> index_file::take_page(std::size_t& page) {
  while (page < dirty_pages_.size() && !dirty_pages_[page])
    ++page;
  if (page == dirty_pages_.size()) return {};
  dirty_pages_[page] = false;
  const auto first = static_cast<std::int32_t>(page) * slots_per_page;
  const auto count = std::min(slots_per_page, config_.slots - first);
  std::vector<std::uint8_t> bytes(static_cast<std::size_t>(count * slot_bytes));
  for (std::int32_t i = 0; i < count; ++i)
    store_big_endian(bytes.data() + i * slot_bytes,
                     slots_[static_cast<std::size_t>(first) + static_cast<std::size_t>(i)]);
  if (count > 0) checksums_.set(page, crc32(bytes));
  return bytes;
}

std::vector<std::uint8_t> index_file::header() const {
  std::vector<std::uint8_t> header(header_bytes);
  store_big_endian(header.data(), begin_time_);
  store_big_endian(header.data() + 8, end_time_);
  store_big_endian(header.data() + 16, begin_position_);
  store_big_endian(header.data() + 24, end_position_);
  store_big_endian(header.data() + 32, used_slots_);
  store_big_endian(header.data() + 36, count_);
  return header;
}

caf::expected<index_chain> index_file::chain(std::int32_t hash) const {
  index_chain result;
  result.file = file_;
  result.config = config_;
  result.begin_time = begin_time_;
  result.slot = hash % config_.slots;
  result.written = written_;
  if (slots_) {
    auto number = slots_[static_cast<std::size_t>(result.slot)];
    while (number >= written_) {
      result.unwritten.push_back(tail_[static_cast<std::size_t>(number - written_)]);
      number = result.unwritten.back().older;
    }
    result.newest = number;
  } else if (room() > 0) { // only the slots of a full file stay as they are
    auto newest = read_slot(*file_, result.slot);
    if (!newest) return newest.error();
    result.newest = *newest;
  }
  return result;
}

/// `bytes` begin with entry `first`, and with a block. The entries from `kept` on are dropped.
void index_file::truncate_checksums(std::int32_t first, std::span<const std::uint8_t> bytes,
                                    std::int32_t kept) {
  for (; !bytes.empty() && first <= kept; first += entries_per_block) {
    const auto block = block_of_entry(config_, first);
    const auto range = range_of(block);
    const auto whole = bytes.first(static_cast<std::size_t>(range.bytes));
    bytes = bytes.subspan(whole.size());
    auto crc = crc32(whole);
    checksums_.has_wrong_slots |= range.crc != index_checksums::unknown && range.crc != crc;
    if (const auto left = (kept - first) * entry_bytes; left < range.bytes)
      crc = crc32(whole.first(static_cast<std::size_t>(left)));
    checksums_.set(block, crc);
  }
}

caf::expected<void> index_file::truncate(log_position end) {
  if (auto written = write_entries(); !written) return written; // so that all are in the file
  make_slots();
  used_slots_ = 0;
  dirty_pages_.assign(dirty_pages_.size(), true);
  auto kept = count_;
  end_position_ = 0;
  const auto is_in_order = [&](const index_chain::entry& one) {
    return one.position >= end_position_ && one.position < end.value;
  };
  std::vector<std::uint8_t> bytes;
  for (std::int32_t first = 1; first < kept; first += entries_per_read) {
    const auto count = std::min(entries_per_read, kept - first);
    bytes.resize(static_cast<std::size_t>(std::min(count + 1, kept - first) * entry_bytes));
    if (auto done = file_->read(entry_at(config_, first), bytes); !done) return done.error();
    for (std::int32_t i = 0; i < count && kept == count_; ++i) {
      const auto e = decode_entry(bytes.data() + i * entry_bytes);
      const auto next = first + i + 1 < kept ? decode_entry(bytes.data() + (i + 1) * entry_bytes)
                                             : index_chain::entry{};
      // A single corrupt position is left to the scan.
      const bool is_outlier = e.hash != 0 && next.hash != 0 && is_in_order(next)
                              && (!is_in_order(e) || next.position < e.position);
      // A power cut may have taken entries and left others behind them.
      if (!is_outlier && !is_in_order(e)) {
        kept = first + i;
        break;
      }
      set_slot(index_format::slot_of(config_, e.hash), first + i);
      if (is_outlier) continue;
      end_position_ = e.position;
      end_time_ = begin_time_ + e.seconds * 1000ll;
    }
    truncate_checksums(first, {bytes.data(), static_cast<std::size_t>(count * entry_bytes)}, kept);
  }
  has_unsaved_checksums = true;
  count_ = written_ = kept;
  if (count_ == 1) begin_time_ = end_time_ = begin_position_ = end_position_ = 0;
  return caf::unit;
}

} // namespace cafmq
