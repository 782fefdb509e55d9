#pragma once

#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>

namespace cafmq::scenario {

/// A folder for the files of a run. One that this object has made for itself is removed with it.
class work_folder {
public:
  /// Empty: a new temporary folder. Throws std::runtime_error.
  explicit work_folder(const std::string& path = {}) : path_(path), is_temporary_(path.empty()) {
    if (is_temporary_) {
      const auto parent = std::filesystem::temp_directory_path();
      path_ = (parent / "cafmq-scenario-XXXXXX").string();
      if (::mkdtemp(path_.data()) == nullptr)
        throw std::runtime_error("cannot create a directory in " + parent.string());
    } else {
      std::filesystem::create_directories(path_);
      path_ = std::filesystem::canonical(path_);
    }
  }
  ~work_folder() {
    std::error_code ignored;
    if (is_temporary_) std::filesystem::remove_all(path_, ignored);
  }
  work_folder(const work_folder&) = delete;
  work_folder& operator=(const work_folder&) = delete;
  const std::string& path() const { return path_; }
  /// It stays when this object goes.
  void keep() { is_temporary_ = false; }

private:
  std::string path_;
  bool is_temporary_;
};

} // namespace cafmq::scenario
