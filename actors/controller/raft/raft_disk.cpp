#include "actors/controller/raft/raft_disk.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/crc32.hpp"

namespace cafmq {

namespace {

// A change in the journal, big-endian:
//
//   mark u32 | CRC-32 of the content u32 | bytes of the content u64 | content
constexpr std::uint32_t block_mark = 0x63'6a'6e'6c; // "cjnl"
constexpr std::size_t head_bytes = 16;

/// Large enough for some thousand short records; then the journal is written anew.
constexpr std::size_t journal_bytes_min = 128 * 1024;

std::span<const std::uint8_t> bytes_of(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

std::string to_block(const std::string& content) {
  std::string block(head_bytes, '\0');
  auto* head = reinterpret_cast<std::uint8_t*>(block.data());
  store_big_endian(head, block_mark);
  store_big_endian(head + 4, crc32(bytes_of(content)));
  store_big_endian(head + 8, std::uint64_t{content.size()});
  return block + content;
}

/// What the first block of `journal` holds; nullopt: it has no whole block.
std::optional<std::string_view> first_content(std::string_view journal) {
  if (journal.size() < head_bytes) return std::nullopt;
  const auto* head = bytes_of(journal).data();
  if (load_big_endian<std::uint32_t>(head) != block_mark) return std::nullopt;
  const auto size = load_big_endian<std::uint64_t>(head + 8);
  // An empty one is a torn head with zeros behind it.
  if (size == 0 || size > journal.size() - head_bytes) return std::nullopt;
  const auto content = journal.substr(head_bytes, size);
  if (crc32(bytes_of(content)) != load_big_endian<std::uint32_t>(head + 4)) return std::nullopt;
  return content;
}

/// Each change is written and synced before the next, so a crash can only have torn the last one.
bool has_whole_block(std::string_view journal) {
  std::string mark(sizeof(block_mark), '\0');
  store_big_endian(reinterpret_cast<std::uint8_t*>(mark.data()), block_mark);
  for (auto at = journal.find(mark); at != journal.npos; at = journal.find(mark, at + 1))
    if (first_content(journal.substr(at))) return true;
  return false;
}

} // namespace

std::uint64_t raft_memory::term_of(std::uint64_t index) const {
  if (image && index == image->index) return image->term;
  if (index < first_index || index >= end_index()) return 0;
  return records[index - first_index].term;
}

std::string raft_disk::write(const change& what) {
  field_writer out;
  out.add(std::uint64_t{what.index()});
  if (const auto* all = std::get_if<raft_memory>(&what)) {
    out.add(all->term);
    out.add(all->vote);
    out.add(all->silent_until);
    out.add(all->image.has_value());
    if (all->image) add_image(out, *all->image);
    out.add(all->first_index);
    add_records(out, all->records);
  } else if (const auto* vote = std::get_if<voted>(&what)) {
    out.add(vote->term);
    out.add(vote->candidate);
    out.add(vote->silent_until);
  } else if (const auto* more = std::get_if<appended>(&what)) {
    add_records(out, more->records);
  } else {
    out.add(std::get<shortened>(what).index);
  }
  return out.take();
}

std::optional<raft_disk::change> raft_disk::read(std::string_view bytes) {
  field_reader in{bytes};
  change result;
  switch (in.number_in(0, std::variant_size_v<change> - 1)) {
    case 0: {
      raft_memory all{in.number(), in.number(), in.number(), {}, 1, {}};
      if (in.flag()) all.image = read_image(in);
      all.first_index = in.number();
      all.records = read_records(in);
      result = std::move(all);
      break;
    }
    case 1: result = voted{in.number(), in.number(), in.number()}; break;
    case 2: result = appended{read_records(in)}; break;
    default: result = shortened{in.number()}; break;
  }
  if (!in.is_done()) return std::nullopt;
  return result;
}

void raft_disk::apply(change what) {
  if (auto* all = std::get_if<raft_memory>(&what)) {
    memory_ = std::move(*all);
  } else if (const auto* vote = std::get_if<voted>(&what)) {
    memory_.term = vote->term;
    memory_.vote = vote->candidate;
    memory_.silent_until = vote->silent_until;
  } else if (auto* more = std::get_if<appended>(&what)) {
    auto& records = memory_.records;
    records.insert(records.end(), std::make_move_iterator(more->records.begin()),
                   std::make_move_iterator(more->records.end()));
  } else {
    const auto index = std::get<shortened>(what).index;
    assert(index >= memory_.first_index);
    if (index < memory_.end_index()) memory_.records.resize(index - memory_.first_index);
  }
}

caf::expected<void> raft_disk::open() {
  is_open_ = true;
  if (auto locked = directory_.lock(); !locked) return locked;
  auto journal = directory_.read_small(path_);
  if (!journal) return journal.error();
  if (*journal)
    if (auto read = replay(**journal); !read) return read;
  return rewrite(); // so that nothing of a torn change is left behind the end
}

caf::expected<void> raft_disk::replay(std::string_view journal) {
  auto rest = journal;
  for (auto content = first_content(rest); content; content = first_content(rest)) {
    auto what = read(*content);
    if (!what) break;
    if (const auto* cut = std::get_if<shortened>(&*what); cut && cut->index < memory_.first_index)
      break;
    apply(std::move(*what));
    rest.remove_prefix(head_bytes + content->size());
  }
  if (rest.size() < journal.size() && !has_whole_block(rest)) return caf::unit;
  return make_error(errc::store_corrupt,
                    "the file " + path_ + " in " + directory_.description()
                      + " is corrupt; delete it, and this controller restores its state from the "
                        "others once it reaches all of them");
}

caf::expected<void> raft_disk::save_vote(std::uint64_t term, std::uint64_t candidate) {
  return save(voted{term, candidate, memory_.silent_until});
}

caf::expected<void> raft_disk::save_silence(std::uint64_t until) {
  return save(voted{memory_.term, memory_.vote, until});
}

caf::expected<void> raft_disk::append(std::vector<raft_record> records) {
  return save(appended{std::move(records)});
}

caf::expected<void> raft_disk::cut(std::uint64_t index) { return save(shortened{index}); }

caf::expected<void> raft_disk::save_image(raft_image image,
                                          std::optional<std::uint64_t> keep_from) {
  if (problem_) return problem_;
  auto& records = memory_.records;
  const auto end = memory_.end_index();
  const auto kept = std::clamp(keep_from.value_or(end), memory_.first_index, end);
  assert(kept <= image.index + 1 || kept == end);
  records.erase(records.begin(),
                records.begin() + static_cast<std::ptrdiff_t>(kept - memory_.first_index));
  memory_.first_index = records.empty() ? image.index + 1 : kept;
  memory_.image = std::move(image);
  return rewrite();
}

caf::expected<void> raft_disk::save(change what) {
  if (problem_) return problem_;
  const auto block = to_block(write(what));
  apply(std::move(what));
  if (end_ + static_cast<std::int64_t>(block.size()) > file_->size()) return rewrite();
  return write_behind(block);
}

caf::expected<void> raft_disk::write_behind(const std::string& block) {
  auto written = file_->write(end_, bytes_of(block));
  if (written) written = file_->sync();
  if (!written) return problem_ = written.error();
  end_ += static_cast<std::int64_t>(block.size());
  return caf::unit;
}

/// The whole memory, and as much room again for changes.
caf::expected<void> raft_disk::rewrite() {
  auto journal = to_block(write(memory_));
  end_ = static_cast<std::int64_t>(journal.size());
  journal.resize(std::max(2 * journal.size(), journal_bytes_min));
  if (auto written = directory_.write_small(path_, journal); !written)
    return problem_ = written.error();
  auto opened = directory_.open(path_);
  if (!opened) return problem_ = opened.error();
  file_ = std::move(*opened);
  return caf::unit;
}

} // namespace cafmq
