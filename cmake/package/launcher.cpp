// bin/cafmq of the portable archive. It executes libexec/cafmq with the system's glibc if that is
// new enough, and otherwise with the archive's own. The system's is preferred because libraries
// that are loaded on demand, such as RocksDB, may need it.
//
// It must itself start on an old system. So it uses no C++ library, and is linked without glibc's
// startup code, which refers to a symbol of version 2.34.

#include <array>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <gnu/libc-version.h>
#include <unistd.h>

namespace {

using path = std::array<char, PATH_MAX>;

[[noreturn]] void fail(const char* what) {
  constexpr int not_executable = 126; // as in shells
  std::perror(what);
  ::_exit(not_executable);
}

/// `name` is relative to the top folder of the archive.
path in_archive(const char* name) {
  path result{};
  const auto size_max = result.size() - std::strlen(name) - 1;
  if (::readlink("/proc/self/exe", result.data(), size_max) < 0) fail("cafmq: /proc/self/exe");
  for (int level = 0; level < 2; ++level)
    if (char* slash = std::strrchr(result.data(), '/')) *slash = '\0';
  const auto size = std::strlen(result.data());
  std::snprintf(result.data() + size, result.size() - size, "/%s", name);
  return result;
}

void launch(int count, char** arguments, char** environment) {
  auto program = in_archive("libexec/cafmq");
  std::array<char, 16> needed{}; // the archive is packed where this file is compiled
  std::snprintf(needed.data(), needed.size(), "%d.%d", __GLIBC__, __GLIBC_MINOR__);
  if (::strverscmp(::gnu_get_libc_version(), needed.data()) >= 0) {
    ::execve(program.data(), arguments, environment);
    fail(program.data());
  }
  auto libraries = in_archive("lib/cafmq-glibc");
  auto loader = in_archive("lib/cafmq-glibc/cafmq"); // process lists show this file's name
  // Unlike LD_LIBRARY_PATH, the option does not affect the commands that the program runs.
  const std::array<const char*, 4> prefix{arguments[0], "--library-path", libraries.data(),
                                          program.data()};
  const auto rest = static_cast<std::size_t>(count); // after the name, with the final null
  auto** all = static_cast<char**>(std::calloc(prefix.size() + rest, sizeof(char*)));
  if (all == nullptr) fail("cafmq");
  std::memcpy(all, prefix.data(), sizeof prefix);
  std::memcpy(all + prefix.size(), arguments + 1, rest * sizeof(char*));
  ::execve(loader.data(), all, environment);
  fail(loader.data());
}

// The dynamic loader calls this with the arguments of main(), before the entry point.
[[gnu::used, gnu::section(".preinit_array")]] void (*const on_start)(int, char**, char**) = launch;

} // namespace

extern "C" void unreached_entry() { std::abort(); }
