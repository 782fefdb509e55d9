// Throws arbitrary text at the readers of config/*.json and of metadata records, and what they
// accept through their writers and back. Built with -DCAFMQ_FUZZ=ON by clang; run:
// build-fuzz/test/metadata_fuzz -max_total_time=60

#include <cstdlib>

#include "messages/codec/layout_json.hpp"
#include "messages/codec/lenient_json.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/codec/text_checksum.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace cafmq;
  std::string_view text{reinterpret_cast<const char*>(data), size};
  static_cast<void>(check_text(text));
  if (check_text(with_text_checksum(text)).text != text) std::abort();
  auto quoted = quote_json_keys(text);
  if (quote_json_keys(quoted) != quoted) std::abort();
  if (strict_java_json(text).size() != quoted.size()) std::abort();
  if (auto topics = read_topics_json(text)) {
    auto back = read_topics_json(write_topics_json(*topics));
    if (!back || back->topics != topics->topics || back->version != topics->version) std::abort();
  }
  if (auto offsets = read_offsets_json(text)) {
    auto back = read_offsets_json(write_offsets_json(*offsets));
    if (!back || back->offsets != offsets->offsets) std::abort();
  }
  if (auto groups = read_groups_json(text)) {
    auto back = read_groups_json(write_groups_json(*groups));
    if (!back || back->groups != groups->groups) std::abort();
  }
  if (auto deletions = read_deletions_json(text)) {
    auto back = read_deletions_json(write_deletions_json(*deletions));
    if (!back || *back != *deletions) std::abort();
  }
  if (const auto part = decode_metadata_part(text)) {
    const auto body = encode_metadata_part(*part);
    const auto back = decode_metadata_part(body);
    if (!back || back->text != part->text || back->first != part->first) std::abort();
  }
  if (const auto change = decode_metadata_change(text)) {
    const auto back = decode_metadata_change(encode_metadata_change(*change));
    if (!back || back->size() != change->size()) std::abort();
  }
  const auto layout = decode_layout_record(text);
  if (decode_layout_record(encode_layout_record(layout)) != layout) std::abort();
  return 0;
}
