#include <doctest/doctest.h>
#include <random>

#include "actors/broker/metadata_store/checked_files.hpp"
#include "actors/broker/metadata_store/checkpoint_files.hpp"
#include "runtime/testing/simulation/memory_files.hpp"

namespace checked_files_test {

using namespace cafmq;

TEST_CASE("D33: no two flipped bits pass for an edit") {
  const std::string text = R"({"offsetTable":{"orders@billing":{"0":10,"1":25}}})";
  const auto disk = std::make_shared<simulation::memory_files>();
  const auto files = with_checksums(simulation::memory_files::port(disk), [] {});
  std::mt19937 random{1}; // NOLINT(cert-msc51-cpp,cert-msc32-c)
  for (const auto& written : {text, with_mark(text, {{3}, {400}, 5})})
    for (int i = 0; i < 2'000; ++i) {
      REQUIRE(files.replace("a.json", written));
      auto& stored = disk->files.at("a.json");
      for (int flips = 0; flips < 2; ++flips) {
        auto& byte = stored[random() % written.size()];
        byte = static_cast<char>(byte ^ (1 << random() % 8));
      }
      const auto read = files.read("a.json");
      if (!read)
        CHECK(sentence(read.error()).starts_with("config/a.json does not match its checksum"));
      else if ((*read)->starts_with('{'))
        CHECK((*read)->ends_with(text.substr(1)));
    }
}

TEST_CASE("D28: an edit counts when its checksum is removed") {
  const auto disk = std::make_shared<simulation::memory_files>();
  const auto files = with_checksums(simulation::memory_files::port(disk), [] {});
  disk->files["a.json"] = R"({"offsetTable":{"orders@billing":{"0":70}}})";
  CHECK(**files.read("a.json") == disk->files["a.json"]);
  disk->files["a.json"] = "{\n  \"logCheckpoint\": \"3 400 5 6\",\n  \"offsetTable\": {}\n}";
  CHECK(code_of(files.read("a.json").error()) == errc::store_corrupt);
}

} // namespace checked_files_test
