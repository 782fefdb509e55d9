#include "actors/broker/store/tier/tier_format.hpp"

#include <algorithm>
#include <charconv>
#include <concepts>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

namespace tier_coding {

namespace {

constexpr std::int64_t format = 1;
/// Sums of a few numbers cannot overflow.
constexpr std::int64_t number_max = (std::int64_t{1} << 56) - 1;
constexpr std::int64_t frame_bytes_max = INT32_MAX;
/// Bounds the memory that a small compressed frame can claim.
constexpr std::int64_t list_size_max = 4'000'000;

template <class T, class Plain>
concept is = std::same_as<std::remove_const_t<T>, Plain>;

void fields(auto& io, is<local_queue> auto& x) { io(x.topic, x.id); }
void fields(auto& io, is<tier_queue::gap> auto& x) { io(x.begin, x.end); }
void fields(auto& io, is<tier_queue> auto& x) {
  io(x.queue, x.first, x.end, x.since, x.last, x.first_time, x.last_time, x.gaps);
}
void fields(auto& io, is<tier_range> auto& x) {
  io(x.begin, x.end, x.name, x.oldest, x.newest, x.table_bytes, x.pages, x.index_bytes,
     x.object_bytes, x.needs_review);
}
void fields(auto& io, is<tier_catalog> auto& x) {
  io(x.sequence, x.writer, x.time, x.log_id, x.epoch.number, x.epoch.start, x.position, x.lineages,
     x.restored_at, x.uploaded_until, x.complete_until, x.queues, x.ranges);
}
void fields(auto& io, is<obsolete_mark> auto& x) { io(x.end, x.time); }
void fields(auto& io, is<obsolete_name> auto& x) { io(x.name, x.time); }
void fields(auto& io, is<deleted_queue> auto& x) { io(x.queue, x.since, x.last, x.time); }

/// Of a queue with expired messages that wait.
struct shown_part {
  std::int64_t number = 0; ///< in the catalog
  tier_start start{};
  std::vector<obsolete_mark> expired{};
};
struct index_replacement {
  std::int64_t number = 0; ///< of the range
  std::string name{};
};
void fields(auto& io, is<shown_part> auto& x) {
  io(x.number, x.start.first, x.start.since, x.start.first_time, x.expired);
}
void fields(auto& io, is<index_replacement> auto& x) { io(x.number, x.name); }
void later_fields(auto& io, is<tier_catalog> auto& x, auto& shown, auto& indexes) {
  io(x.established, x.superseded, x.deleted, x.replaced, x.granted, x.given_up, shown, indexes);
}

void begin_at(tier_queue& queue, const tier_start start) {
  queue.first = start.first;
  queue.since = start.since;
  queue.first_time = start.first_time;
}

void fields(auto& io, is<tier_block> auto& x) {
  io(x.first, x.object, x.at, x.bytes, x.oldest, x.newest);
}
void fields(auto& io, is<range_table::section> auto& x) {
  io(x.queue, x.first, x.end, x.first_block, x.block_count);
}

struct encoder {
  std::string text;

  void operator()(const auto&... all) { (put(all), ...); }

  template <class T>
  void put(const T& x) {
    if constexpr (std::integral<T>) {
      auto rest = std::clamp<std::int64_t>(x, 0, number_max); // only a corrupt time is beyond
      for (; rest >= 128; rest >>= 7)
        text += static_cast<char>(rest | 128);
      text += static_cast<char>(rest);
    } else if constexpr (std::same_as<T, std::string>) {
      put(std::ssize(x));
      text += x;
    } else if constexpr (requires { x.size(); }) {
      put(std::ssize(x));
      for (const auto& one : x)
        put(one);
    } else if constexpr (requires { x.value; }) {
      put(x.value);
    } else {
      fields(*this, x);
    }
  }
};

struct decoder {
  std::string_view rest;
  bool is_valid = true;

  void operator()(auto&... all) { (take(all), ...); }

  std::int64_t number() {
    std::int64_t value = 0;
    for (int shift = 0; shift < 56 && !rest.empty(); shift += 7) {
      const auto byte = static_cast<std::uint8_t>(rest.front());
      rest.remove_prefix(1);
      value |= std::int64_t{byte & 127} << shift;
      if (byte < 128) return value;
    }
    is_valid = false;
    return 0;
  }

  template <class T>
  void take(T& x) {
    if constexpr (std::integral<T>) {
      const auto value = number();
      x = static_cast<T>(value);
      is_valid &= std::int64_t{x} == value;
    } else if constexpr (std::same_as<T, std::string>) {
      const auto size = static_cast<std::size_t>(number());
      x = rest.substr(0, size);
      rest.remove_prefix(x.size());
      is_valid &= x.size() == size;
    } else if constexpr (requires { x.size(); }) {
      auto count = number();
      is_valid &= count <= list_size_max;
      for (; count > 0 && is_valid; --count)
        take(x.emplace_back());
    } else if constexpr (requires { x.value; }) {
      take(x.value);
    } else {
      fields(*this, x);
    }
  }
};

bool decode(std::string_view text, auto&... parts) {
  decoder from{text};
  if (from.number() != format) return false;
  from(parts...);
  return from.is_valid;
}

std::span<const std::uint8_t> bytes_of(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

std::uint32_t frame_crc(std::string_view name, std::int64_t at,
                        std::span<const std::uint8_t> frame) {
  return crc32(frame.subspan(4), crc32(bytes_of(name), static_cast<std::uint32_t>(at)));
}

bool is_frame_size(std::int64_t bytes) {
  return bytes >= frame_header_bytes && bytes <= frame_bytes_max;
}

/// Names become paths, so a catalog must not lead out of the tier or the store.
bool is_path_part(std::string_view name) {
  return !name.empty() && name != "." && name != ".." && name.find('/') == std::string_view::npos
         && name.find('\0') == std::string_view::npos;
}

bool is_object_name(std::string_view name) {
  const auto slash = name.find('/');
  return is_path_part(name.substr(0, slash)) && is_path_part(name.substr(slash + 1));
}

bool is_consistent(const range_table& table) {
  return std::ranges::is_sorted(table.sections, {}, &range_table::section::queue)
         && std::ranges::all_of(table.blocks, is_frame_size, &tier_block::bytes)
         && std::ranges::all_of(table.sections, [&](const auto& one) {
              return one.first <= one.end
                     && one.first_block + one.block_count <= std::ssize(table.blocks);
            });
}

bool is_consistent(const tier_catalog& catalog) {
  log_position end;
  for (const auto& one : catalog.ranges) {
    if (one.begin < end || one.end <= one.begin || !is_frame_size(one.table_bytes) || one.pages < 1
        || std::max(one.pages, one.index_bytes) > UINT32_MAX
        || std::ranges::any_of(one.object_bytes, [](auto bytes) { return bytes > UINT32_MAX; })
        || !is_object_name(one.name))
      return false;
    end = one.end;
  }
  return end <= catalog.uploaded_until && !catalog.lineages.empty()
         && std::ranges::all_of(catalog.lineages, is_path_part)
         && std::ranges::is_sorted(catalog.queues, {}, &tier_queue::queue)
         && std::ranges::all_of(catalog.queues, [](const auto& one) {
              return one.first < one.end && is_path_part(one.queue.topic.value);
            });
}

bool decode_later_fields(decoder& from, tier_catalog& catalog) {
  std::vector<shown_part> shown;
  std::vector<index_replacement> indexes;
  later_fields(from, catalog, shown, indexes);
  for (auto& [number, start, expired] : shown) {
    if (number >= std::ssize(catalog.queues)) return false;
    auto& queue = catalog.queues[static_cast<std::size_t>(number)];
    if (!queue.expired.empty() || expired.empty() || expired.back().end != start.since.value
        || !std::ranges::is_sorted(expired, {}, &obsolete_mark::end) || start.first < queue.first
        || start.first > queue.end)
      return false;
    queue.expired_from = queue.start();
    queue.expired = std::move(expired);
    begin_at(queue, start);
  }
  for (auto& [number, name] : indexes) {
    if (number >= std::ssize(catalog.ranges) || !is_object_name(name)) return false;
    catalog.ranges[static_cast<std::size_t>(number)].new_index = std::move(name);
  }
  return from.is_valid && std::ranges::is_sorted(catalog.given_up);
}

/// Where a block may begin: a record or an LZ4 frame follows the header. The last is the end.
std::vector<std::size_t> possible_block_starts(std::span<const std::uint8_t> object) {
  constexpr std::int32_t lz4_magic = 0x04224D18;
  std::vector<std::size_t> starts{0};
  for (std::size_t at = frame_header_bytes; at + 13 <= object.size(); ++at) {
    const auto method = object[at + 4];
    if (method > static_cast<std::uint8_t>(compression::lz4)) continue;
    const auto magic = load_big_endian<std::int32_t>(&object[at + (method == 0 ? 9 : 5)]);
    if (method == 0 ? magic == record_magic_v1 || magic == record_magic_v2 : magic == lz4_magic)
      starts.push_back(at);
  }
  starts.push_back(object.size());
  return starts;
}

std::optional<std::int64_t> number_before_dash(std::string_view text) {
  std::int64_t value = 0;
  const auto* end = text.data() + text.size();
  const auto [rest, problem] = std::from_chars(text.data(), end, value);
  return problem == std::errc{} && rest != end && *rest == '-' ? std::optional{value}
                                                               : std::nullopt;
}

} // namespace

} // namespace tier_coding

const range_table::section* range_table::find(const local_queue& queue) const {
  const auto found = std::ranges::lower_bound(sections, queue, {}, &section::queue);
  return found != sections.end() && found->queue == queue ? &*found : nullptr;
}

std::span<const std::uint8_t> tier_frame::record(std::size_t number) const {
  const auto rest = tier_coding::bytes_of(contents).subspan(records[number]);
  return rest.first(static_cast<std::size_t>(record_size(rest)));
}

std::int64_t tier_frame::memory_bytes() const {
  constexpr std::size_t overhead = 512; // in the cache
  auto sum = overhead + contents.capacity() + records.capacity() * sizeof(std::uint32_t)
             + table.blocks.capacity() * sizeof(tier_block)
             + table.sections.capacity() * sizeof(range_table::section);
  for (const auto& one : table.sections)
    sum += one.queue.topic.value.size();
  return static_cast<std::int64_t>(sum);
}

std::optional<frame_address> page_address(const tier_range& range, std::string_view slot) {
  if (std::ssize(slot) != page_slot_bytes - frame_header_bytes) return std::nullopt;
  const auto* numbers = tier_coding::bytes_of(slot).data();
  const auto at = load_big_endian<std::int64_t>(numbers);
  const auto bytes = load_big_endian<std::int64_t>(numbers + 8);
  if (at < 0 || !tier_coding::is_frame_size(bytes) || at > range.index_bytes - bytes)
    return std::nullopt;
  return frame_address{range.index_name(), at, bytes};
}

void append_frame(byte_block::bytes& object, std::string_view name, std::string_view contents,
                  frame_kind kind) {
  const auto method = kind == frame_kind::block ? compression::lz4 : compression::zstd;
  std::string packed;
  if (kind != frame_kind::plain && contents.size() < decompressed_bytes_max
      && is_compressible(contents))
    if (auto done = compress(contents, method, 1); done && done->size() < contents.size() / 8 * 7)
      packed = std::move(*done);
  const auto stored = tier_coding::bytes_of(packed.empty() ? contents : packed);
  const auto at = object.size();
  object.resize(at + frame_header_bytes);
  object.back() = packed.empty() ? 0 : static_cast<std::uint8_t>(method);
  object.insert(object.end(), stored.begin(), stored.end());
  store_big_endian(&object[at], tier_coding::frame_crc(name, static_cast<std::int64_t>(at),
                                                       std::span{object}.subspan(at)));
}

std::optional<tier_frame> decode_frame(const frame_address& address, std::string_view bytes) {
  const auto raw = tier_coding::bytes_of(bytes);
  if (std::ssize(raw) != address.bytes || !tier_coding::is_frame_size(address.bytes)
      || load_big_endian<std::uint32_t>(raw.data())
           != tier_coding::frame_crc(address.object, address.at, raw)
      || raw[4] > static_cast<std::uint8_t>(compression::zstd))
    return std::nullopt;
  bytes.remove_prefix(frame_header_bytes);
  auto contents = raw[4] == 0
                    ? caf::expected<std::string>{std::string{bytes}}
                    : decompress(bytes, compression_flags(static_cast<compression>(raw[4])),
                                 decompressed_bytes_max);
  if (!contents) return std::nullopt;
  tier_frame frame;
  if (address.kind == frame_kind::table) {
    if (!tier_coding::decode(*contents, frame.table.sections, frame.table.blocks)
        || !tier_coding::is_consistent(frame.table))
      return std::nullopt;
    return frame;
  }
  frame.contents = std::move(*contents);
  std::uint32_t at = 0;
  const auto note = [&](const record_view& record) {
    frame.records.push_back(at);
    at += static_cast<std::uint32_t>(record.size);
  };
  if (address.kind == frame_kind::block
      && !for_each_record(tier_coding::bytes_of(frame.contents), note))
    return std::nullopt;
  return frame;
}

std::optional<frame_address>
for_each_block(const std::string& name, std::string_view object,
               const std::function<void(const frame_address&, const tier_frame&)>& visit) {
  // Only one large record makes a block longer, and it has few such places, unless by malice.
  constexpr std::size_t usual_bytes_max = std::size_t{2} * 1024 * 1024;
  const auto raw = tier_coding::bytes_of(object);
  const auto starts = tier_coding::possible_block_starts(raw);
  const auto address_of = [&](std::size_t first, std::size_t last) {
    return frame_address{name, static_cast<std::int64_t>(starts[first]),
                         static_cast<std::int64_t>(starts[last] - starts[first]),
                         frame_kind::block};
  };
  const auto end_of_block = [&](std::size_t first) -> std::optional<std::size_t> {
    const auto at = starts[first];
    if (raw.size() - at < 13) return std::nullopt;
    const auto stated = static_cast<std::size_t>(std::max(record_size(raw.subspan(at + 5)), 0));
    const auto limit = raw[at + 4] == 0 ? at + usual_bytes_max + stated : raw.size();
    auto crc = tier_coding::frame_crc(name, static_cast<std::int64_t>(at), raw.subspan(at, 4));
    auto done = at + 4;
    for (auto last = first + 1; last < starts.size() && starts[last] <= limit; ++last) {
      if (starts[last] <= done) continue;
      crc = crc32(raw.subspan(done, starts[last] - done), crc);
      done = starts[last];
      if (crc != load_big_endian<std::uint32_t>(&raw[at])) continue;
      const auto address = address_of(first, last);
      if (const auto frame = decode_frame(address, object.substr(at, done - at))) {
        visit(address, *frame);
        return last;
      }
    }
    return std::nullopt;
  };
  std::optional<frame_address> fault;
  for (std::size_t first = 0; first + 1 < starts.size();) {
    const auto end = end_of_block(first);
    if (const auto skipped = address_of(first, first + 1); !end && !fault)
      fault = skipped;
    else if (!end && fault->at + fault->bytes == skipped.at)
      fault->bytes += skipped.bytes;
    first = end.value_or(first + 1);
  }
  return fault;
}

void measure_index(tier_range& range, std::string_view object) {
  const auto raw = tier_coding::bytes_of(object);
  if (std::ssize(raw) < frame_header_bytes) return;
  auto found = range;
  found.index_bytes = std::ssize(raw);
  auto crc = tier_coding::frame_crc(range.index_name(), 0, raw.first(4));
  for (std::size_t end = 5; end <= raw.size(); ++end) {
    crc = crc32(raw.subspan(end - 1, 1), crc);
    if (crc != load_big_endian<std::uint32_t>(raw.data())) continue;
    found.table_bytes = static_cast<std::int64_t>(end);
    const auto slot = decode_frame(slot_address(found, 0), object.substr(end, page_slot_bytes));
    const auto page = slot ? page_address(found, slot->contents) : std::nullopt;
    if (!page || page->at < slot_address(found, 1).at) continue;
    range.table_bytes = found.table_bytes;
    range.pages = (page->at - found.table_bytes) / page_slot_bytes;
    return;
  }
}

std::string encode_table(const range_table& table) {
  tier_coding::encoder to;
  to(tier_coding::format, table.sections, table.blocks);
  return std::move(to.text);
}

byte_block encode_catalog(const saved_catalog& saved) {
  auto catalog = saved.catalog;
  std::vector<tier_coding::shown_part> shown;
  std::vector<tier_coding::index_replacement> indexes;
  for (auto& queue : catalog.queues) {
    if (queue.expired.empty()) continue;
    shown.push_back({&queue - catalog.queues.data(), queue.start(), queue.expired});
    tier_coding::begin_at(queue, queue.kept());
  }
  for (const auto& range : catalog.ranges)
    if (!range.new_index.empty())
      indexes.push_back({&range - catalog.ranges.data(), range.new_index});
  tier_coding::encoder to;
  to(tier_coding::format, catalog, saved.metadata);
  tier_coding::later_fields(to, catalog, shown, indexes);
  byte_block::bytes object;
  append_frame(object, saved.name, to.text, frame_kind::table);
  return byte_block{std::move(object)};
}

std::optional<saved_catalog> decode_catalog(const std::string& name, std::string_view bytes) {
  const auto frame = decode_frame({name, 0, std::ssize(bytes)}, bytes);
  saved_catalog saved{name};
  if (!frame) return std::nullopt;
  tier_coding::decoder from{frame->contents};
  if (from.number() != tier_coding::format) return std::nullopt;
  from(saved.catalog, saved.metadata);
  if (!from.is_valid || !tier_coding::is_consistent(saved.catalog)
      || (!from.rest.empty() && !tier_coding::decode_later_fields(from, saved.catalog)))
    return std::nullopt;
  return saved;
}

/// Fibonacci hashing.
std::uint32_t lookup_hash(log_position position) {
  return static_cast<std::uint32_t>(
    static_cast<std::uint64_t>(position.value) * 0x9E3779B97F4A7C15ULL >> 32);
}

std::uint32_t lookup_hash(std::int32_t key_hash) {
  return lookup_hash(log_position{~std::int64_t{key_hash}});
}

std::string name_of(const tier_catalog& catalog) {
  return std::string{catalog_folder} + "/" + catalog.lineages.back() + "-"
         + std::to_string(catalog.sequence) + "-" + catalog.writer;
}

std::optional<catalog_name> parse_catalog_name(std::string_view name) {
  if (name.substr(0, name.find('/')) != catalog_folder) return std::nullopt;
  name.remove_prefix(name.find('/') + 1);
  const auto dash = name.find('-');
  const auto sequence = tier_coding::number_before_dash(name.substr(dash + 1));
  if (!sequence || *sequence > tier_coding::number_max) return std::nullopt;
  return catalog_name{std::string{name.substr(0, dash)}, *sequence,
                      std::string{name.substr(name.rfind('-') + 1)}};
}

std::optional<std::int64_t> sequence_of_object(std::string_view name) {
  return tier_coding::number_before_dash(name.substr(name.find('/') + 1));
}

} // namespace cafmq
