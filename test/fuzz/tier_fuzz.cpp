// Throws arbitrary bytes, behind a valid checksum, at the decoders of the tier's objects. Built
// with -DCAFMQ_FUZZ=ON by clang; run: build-fuzz/test/tier_fuzz -max_total_time=60

#include <cstdlib>

#include "actors/broker/store/tier/range_index.hpp"
#include "config/tier_options.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/codec/record.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace cafmq;
  static const delay_levels delays;
  byte_block::bytes bytes(4);
  store_big_endian(bytes.data(), crc32({data, size}));
  bytes.insert(bytes.end(), data, data + size);
  const byte_block object{std::move(bytes)};
  if (const auto saved = decode_catalog({}, object.view())) {
    const auto back = decode_catalog({}, encode_catalog(*saved).view());
    if (!back || back->catalog != saved->catalog || saved->catalog.bytes() < 0) std::abort();
    for (const auto& queue : saved->catalog.queues)
      for (const auto& range : saved->catalog.ranges_of(queue.since, queue.last))
        if (range.end <= queue.since || queue.has(queue.end)) std::abort();
  }
  if (const auto frame =
        decode_frame({{}, 0, std::ssize(object), frame_kind::table}, object.view()))
    for (const auto& section : frame->table.sections)
      for (const auto& block : frame->table.blocks_of(section))
        if (block.bytes < frame_header_bytes || !frame->table.find(section.queue)) std::abort();
  if (const auto frame =
        decode_frame({{}, 0, std::ssize(object), frame_kind::block}, object.view()))
    for (std::size_t i = 0; i < frame->records.size(); ++i)
      if (check_record(frame->record(i)).kind != record_kind::valid) std::abort();
  const auto text = object.view().substr(4);
  tier_range range;
  range.index_bytes = 1'000'000;
  if (const auto page = page_address(range, text);
      page && page->at + page->bytes > range.index_bytes)
    std::abort();
  measure_index(range, object.view());
  range_scan scan{tier_range{.begin = {0}, .end = {4'096}}, delays, 0};
  scan.add(0, object.view());
  if (const auto grant = parse_delete_grant(text); grant && grant->others.contains(""))
    std::abort();
  parse_give_up(text);
  static_cast<void>(parse_tier_url(text));
  key_copy_progress::parse(text);
  parse_catalog_name(text);
  sequence_of_object(text);
  return 0;
}
