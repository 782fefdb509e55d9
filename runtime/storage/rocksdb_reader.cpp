#include "runtime/storage/rocksdb_reader.hpp"

#include <cstdlib>
#include <dlfcn.h>
#include <filesystem>
#include <memory>

#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// Distributions put the version into the library's name: 7.8 on Debian 12, 9.10 on Debian 13.
/// Versions before 7 may not know the format of Apache's files.
void* load_rocksdb() {
  constexpr int major_min = 7, major_max = 20, minor_max = 20;
  const auto load = [](const std::string& suffix) {
    return ::dlopen(("librocksdb.so" + suffix).c_str(), RTLD_NOW | RTLD_LOCAL);
  };
  for (int major = major_max; major >= major_min; --major) {
    const auto suffix = "." + std::to_string(major);
    if (void* library = load(suffix)) return library;
    for (int minor = minor_max; minor >= 0; --minor)
      if (void* library = load(suffix + "." + std::to_string(minor))) return library;
  }
  return load("");
}

/// The stable C interface, rocksdb/c.h.
class rocksdb_functions {
public:
  using owned = std::unique_ptr<void, void (*)(void*)>;

  explicit rocksdb_functions(void* library) : library_(library) {}

  template <class Result, class... Arguments>
  Result call(const char* name, Arguments... arguments) const {
    return reinterpret_cast<Result (*)(Arguments...)>(::dlsym(library_, name))(arguments...);
  }

  template <class... Arguments>
  owned make(const char* create, const char* destroy, Arguments... arguments) const {
    return {call<void*>(create, arguments...),
            reinterpret_cast<void (*)(void*)>(::dlsym(library_, destroy))};
  }

  std::string bytes(const char* name, void* iterator) const {
    std::size_t size = 0;
    const char* first = call<const char*>(name, iterator, &size);
    return {first, size};
  }

private:
  void* library_;
};

caf::error rocksdb_error(const std::string& directory, char* reason) {
  auto result = make_error(errc::io_error, directory + " cannot be read: " + reason);
  std::free(reason);
  return result;
}

} // namespace

bool is_rocksdb(const std::string& directory) {
  std::error_code unknown;
  return std::filesystem::is_regular_file(directory + "/CURRENT", unknown);
}

caf::expected<std::map<std::string, std::string>> read_rocksdb(const std::string& directory) {
  static void* const library = load_rocksdb();
  if (library == nullptr)
    return make_error(errc::io_error, "reading " + directory
                                        + " needs the RocksDB library: install librocksdb7.8 on "
                                          "Debian 12, or librocksdb9.10 on Debian 13");
  const rocksdb_functions rocksdb{library};
  char* failure = nullptr;
  const unsigned char refuses_journal = 0;
  const auto options = rocksdb.make("rocksdb_options_create", "rocksdb_options_destroy");
  const auto database = rocksdb.make("rocksdb_open_for_read_only", "rocksdb_close", options.get(),
                                     directory.c_str(), refuses_journal, &failure);
  if (failure != nullptr) return rocksdb_error(directory, failure);
  const auto reading = rocksdb.make("rocksdb_readoptions_create", "rocksdb_readoptions_destroy");
  const auto iterator =
    rocksdb.make("rocksdb_create_iterator", "rocksdb_iter_destroy", database.get(), reading.get());
  std::map<std::string, std::string> entries;
  void* const at = iterator.get();
  for (rocksdb.call<void>("rocksdb_iter_seek_to_first", at);
       rocksdb.call<unsigned char>("rocksdb_iter_valid", at) != 0;
       rocksdb.call<void>("rocksdb_iter_next", at))
    entries[rocksdb.bytes("rocksdb_iter_key", at)] = rocksdb.bytes("rocksdb_iter_value", at);
  rocksdb.call<void>("rocksdb_iter_get_error", at, &failure);
  if (failure != nullptr) return rocksdb_error(directory, failure);
  return entries;
}

} // namespace cafmq
