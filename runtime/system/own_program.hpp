#pragma once

#include <filesystem>

namespace cafmq {

/// The file to execute for another process of this program.
///
/// Usually /proc/self/exe, which still works after an upgrade has replaced the file. On an old
/// system the portable archive runs through its own dynamic loader, which that link then names;
/// the result is the archive's launcher then (cmake/package/launcher.cpp).
inline std::filesystem::path own_program() {
  std::filesystem::path link = "/proc/self/exe";
  std::error_code ignored;
  const auto folder = std::filesystem::read_symlink(link, ignored).parent_path();
  if (folder.filename() != "cafmq-glibc") return link;
  return folder.parent_path().parent_path() / "bin/cafmq";
}

} // namespace cafmq
