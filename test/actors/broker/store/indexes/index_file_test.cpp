#include <doctest/doctest.h>

#include "actors/broker/store/indexes/key_index.hpp"
#include "runtime/storage/memory_directory.hpp"

namespace index_file_test {

using namespace cafmq;

TEST_CASE("index_file: a changed page is taken once, and again after a failed write") {
  memory_directory directory;
  index_file index{*directory.create("index", 1 << 16), {.slots = 4'096, .entries = 100}};
  index.put(2'048, {100}, 1'000);
  std::size_t page = 0;
  const auto bytes = index.take_page(page);
  CHECK((page == 2 && !bytes.empty()));
  CHECK(index.take_page(page = 0).empty());
  index.return_page(2);
  CHECK(index.take_page(page = 0) == bytes);
}

} // namespace index_file_test
