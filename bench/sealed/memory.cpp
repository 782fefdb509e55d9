// Peak heap memory of a generated tier catalog, and of compacting one queue.
//
//   cmake --build build --target sealed_memory
//   build/sealed_memory catalog TIB      10,000 queues, segments of 1 GiB
//   build/sealed_memory keys COUNT       in a temporary store of about 300 bytes per key

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <iostream>
#include <malloc.h>
#include <random>
#include <unistd.h>

#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/tier/tier_uploader.hpp"
#include "runtime/storage/file_directory.hpp"

namespace {

using namespace cafmq;

std::size_t heap_bytes = 0;
std::size_t heap_peak = 0;
constexpr wall_time_ms start_time = 1'700'000'000'000;
constexpr std::int64_t mib = std::int64_t{1024} * 1024;

template <class T>
T must(caf::expected<T>&& result) {
  if (!result) throw std::runtime_error{sentence(result.error())};
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

void checkpoint(message_store& store) {
  must(store.commit());
  store.publish(start_time);
  const auto job = store.start_flush(true);
  must(sync(job));
  store.finish_flush(job, {});
}

tier_catalog generate_catalog(std::int64_t ranges) {
  std::mt19937 random{1};
  const auto about = [&](std::int64_t bytes) {
    return bytes + static_cast<std::int64_t>(random()) % (bytes / 64);
  };
  tier_catalog result{
    .sequence = ranges, .lineages = {"0123456789ab"}, .uploaded_until = {ranges * 1024 * mib}};
  for (std::int64_t i = 0; i < ranges; ++i) {
    tier_range range{{i * 1024 * mib},
                     {(i + 1) * 1024 * mib},
                     "0123456789ab/" + std::to_string(i) + "-ba9876543210-" + std::to_string(i),
                     about(start_time),
                     about(start_time),
                     about(200'000),
                     4'096,
                     about(24 * mib)};
    for (int object = 0; object < 16; ++object)
      range.object_bytes.push_back(about(64 * mib));
    result.ranges.push_back(range);
  }
  for (int i = 0; i < 10'000; ++i)
    result.queues.push_back({{{"a-topic-named-" + std::to_string(10'000 + i / 8)}, {i % 8}},
                             {},
                             {about(ranges * 100)},
                             {},
                             result.uploaded_until + -about(mib),
                             about(start_time),
                             about(start_time)});
  return result;
}

/// Lists the objects of a catalog, and keeps only what was written last.
struct generated_objects : object_store {
  const tier_state* tier = nullptr;
  byte_block last;
  std::size_t listed = 0;

  void put(std::string, byte_block contents, callback<void> done) override {
    last = contents;
    done(caf::unit);
  }
  void get(std::string, std::int64_t at, std::int64_t bytes, callback<byte_block> done) override {
    done(byte_block{{last.data() + at, last.data() + at + bytes}});
  }
  void list(std::string folder, callback<std::vector<listed_object>> done) override {
    std::vector<listed_object> all;
    if (const auto catalog = tier->catalog(); folder != catalog_folder)
      for (const auto& range : catalog->ranges) {
        all.push_back({range.index_name(), range.index_bytes});
        for (std::int64_t number = 0; const auto bytes : range.object_bytes)
          all.push_back({range.object_name(number++), bytes});
      }
    listed += all.size();
    done(std::move(all));
  }
  void remove(std::string name, callback<void>) override {
    throw std::runtime_error{name + " is not garbage"};
  }
};

/// A master loads the catalog, logs and publishes the next one, and looks for expiry and orphans.
void measure_catalog(message_store& store, std::int64_t tib) {
  const auto before = heap_peak = heap_bytes;
  must(store.append_catalog(encode_catalog({{}, generate_catalog(tib * 1024)}).view(), start_time));
  const auto objects = std::make_shared<generated_objects>();
  objects->tier = &store.view()->tier();
  std::deque<std::function<void()>> tasks;
  tier_uploader uploader{{store.contents(), objects, "store",
                          [&](auto task) { tasks.push_back(std::move(task)); },
                          [&](const catalog_change& change, const auto& done) {
                            done(store.append_catalog(change.encoded.view(), start_time));
                          },
                          [] { return true; }, [] { return "[]"; }}};
  const auto policy =
    std::make_shared<tier_policy>(tier_policy{{}, {}, clock_jumps{}, start_time, {}});
  for (int round = 0; round < 2; ++round) {
    checkpoint(store);
    store.refresh_catalog();
    uploader.advance({policy, objects->tier->catalog(), {}, {}});
    for (; !tasks.empty(); tasks.pop_front())
      tasks.front()();
  }
  std::cout << store.tier().bytes / mib / 1024 << " GiB, " << objects->listed
            << " objects listed, catalog record " << objects->last.size() / 1024 << " KiB, heap "
            << (heap_bytes - before) / mib << " MiB, peak " << (heap_peak - before) / mib
            << " MiB\n";
}

void measure_keys(message_store& store, std::int64_t keys) {
  const auto send = [&](const std::string& topic, const std::string& body, std::int64_t key) {
    const auto properties = "KEYS\1" + std::to_string(key) + "\2";
    byte_block::bytes bytes;
    encode_draft(bytes, {.topic = topic, .body = body, .properties = properties});
    local_send batch;
    batch.topic = {topic};
    batch.drafts = byte_block{std::move(bytes)};
    must(store.append(batch, start_time));
  };
  for (std::int64_t i = 0; i < keys + keys / 10; ++i) {
    send("state", "value", i % keys);
    if (i % 500'000 == 0) checkpoint(store);
  }
  for (auto left = store.contents()->log.segment_bytes(); left >= 0; left -= mib)
    send("filler", std::string(mib, 'x'), 0);
  checkpoint(store);
  const auto before = heap_peak = heap_bytes;
  const consumer_positions positions{{}, {}, {}, {{"state"}}};
  do
    must(store.clean(10 * start_time, any_delete_hour, positions));
  while (store.cleaned().has_more || store.cleaned().segments > 0);
  const auto kept = store.contents()->sealed.retained.snapshot()->count({{"state"}, {0}});
  if (kept != keys) throw std::runtime_error{std::to_string(kept) + " messages were kept"};
  const auto per_key = [&](std::size_t bytes) {
    return static_cast<std::int64_t>(bytes - std::min(bytes, before)) / keys;
  };
  std::cout << keys << " keys, peak " << per_key(heap_peak) << " bytes per key, afterwards "
            << per_key(heap_bytes) << "\n";
}

} // namespace

[[gnu::noinline]] void* operator new(std::size_t size) {
  void* memory = std::malloc(size);
  if (memory == nullptr) throw std::bad_alloc{};
  heap_bytes += malloc_usable_size(memory);
  heap_peak = std::max(heap_peak, heap_bytes);
  return memory;
}
[[gnu::noinline]] void operator delete(void* memory) noexcept {
  heap_bytes -= malloc_usable_size(memory);
  std::free(memory);
}
void operator delete(void* memory, std::size_t) noexcept { operator delete(memory); }

int main(int count, char** words) {
  const std::string what = count == 3 ? words[1] : "";
  const auto size = count == 3 ? std::atoll(words[2]) : 0;
  if ((what != "catalog" && what != "keys") || size < 1) {
    std::cerr << "usage: sealed_memory catalog TIB | keys COUNT\n";
    return 2;
  }
  const auto path =
    std::filesystem::temp_directory_path() / ("sealed-memory-" + std::to_string(getpid()));
  int status = 0;
  try {
    file_directory directory{path.string()};
    store_config config;
    config.mapped_file_size_commit_log = 128 * mib;
    config.message_index_enable = false; // its files go with the log, which would hide some growth
    const auto store = must(message_store::open(directory, config, {}, "bench", start_time));
    what == "keys" ? measure_keys(*store, size) : measure_catalog(*store, size);
  } catch (const std::runtime_error& why) {
    std::cerr << why.what() << "\n";
    status = 1;
  }
  std::filesystem::remove_all(path);
  return status;
}
