#include "runtime/testing/scenario/virtual/bit_flips.hpp"

#include "actors/broker/store/recovery/trailing_zeros.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::scenario {

namespace {

/// A record, a blank, or the used part of a file.
struct flip_target {
  std::string path;
  std::size_t begin = 0;
  std::size_t size = 0;
  bool is_metadata = false;
};

void add_flip_targets(const std::string& path, std::span<const std::uint8_t> bytes,
                      std::vector<flip_target>& to) {
  for (std::size_t at = 0;;) {
    const auto one = check_record(bytes.subspan(at));
    if (one.kind == record_kind::blank) to.push_back({path, at, blank_bytes});
    if (one.kind != record_kind::valid) return;
    to.push_back({path, at, static_cast<std::size_t>(one.size)});
    at += to.back().size;
  }
}

} // namespace

std::vector<std::string> flip_anywhere(simulation::faulty_directory& disk,
                                       simulation::memory_files& metadata, std::int64_t count,
                                       const random_source& random) {
  std::vector<flip_target> records, files;
  for (const auto& [path, content] : disk.copy_files())
    if (path.starts_with("commitlog/"))
      add_flip_targets(path, content.bytes, records);
    else if (const auto used = without_trailing_zeros(content.bytes); !used.empty())
      files.push_back({path, 0, used.size()});
  for (const auto& [name, text] : metadata.files)
    if (!text.empty()) files.push_back({name, 0, text.size(), true});
  std::vector<std::string> places;
  for (; count > 0 && !(records.empty() && files.empty()); --count) {
    auto& targets = files.empty() || (!records.empty() && random() % 2 == 0) ? records : files;
    const auto chosen = targets.begin() + static_cast<std::ptrdiff_t>(random() % targets.size());
    // Else the bodies would get most of them.
    const auto near = std::min<std::size_t>(chosen->size, record_fixed_bytes_v1);
    const auto draw = random();
    const auto at = chosen->begin + draw % (random() % 4 == 0 ? near : chosen->size);
    const auto bit = static_cast<int>(random() % 8);
    if (chosen->is_metadata) {
      auto& byte = metadata.files.at(chosen->path)[at];
      byte = static_cast<char>(byte ^ 1 << bit);
    } else {
      disk.flip_bit(chosen->path, static_cast<std::int64_t>(at), bit);
    }
    places.push_back("bit " + std::to_string(bit) + " of byte " + std::to_string(at) + " of "
                     + (chosen->is_metadata ? "config/" : "") + chosen->path);
    targets.erase(chosen);
  }
  return places;
}

} // namespace cafmq::scenario
