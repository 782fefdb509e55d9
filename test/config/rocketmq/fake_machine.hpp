#pragma once

#include <algorithm>
#include <doctest/doctest.h>
#include <map>
#include <string>

#include "config/rocketmq_properties.hpp"

namespace cafmq::test {

/// The machine mq-1 at 10.0.0.7 with these files. The working directory is /run.
struct fake_machine {
  std::map<std::string, std::string> files{};
  rocketmq::context around{.variables = {{"HOME", "/home/mq"}, {"NAMESRV_ADDR", "10.0.0.1:9876"}},
                           .host_name = "mq-1"};
  std::string name = "/etc/mq/broker.conf";
  std::vector<std::string> overrides{};

  read_properties_result read(const std::string& text) const {
    auto here = around;
    const auto real = [](const std::string& path) {
      return path.starts_with('/') ? path : "/run/" + path;
    };
    here.real_path = real;
    here.ipv4_of = [](const std::string&) { return "10.9.9.9"; };
    here.read_file = [&](const std::string& path) {
      const auto found = files.find(real(path));
      return found == files.end() ? std::nullopt : std::optional{found->second};
    };
    here.list_folder = [&](const std::string& path) {
      const auto folder = real(path) + (path.ends_with('/') ? "" : "/");
      std::vector<std::string> names;
      for (const auto& [file, content] : files)
        if (file.starts_with(folder)) names.push_back(file.substr(folder.size()));
      return names;
    };
    return read_properties(text, name, "10.0.0.7", overrides, here);
  }

  /// The file must have no faults.
  settings values(const std::string& text) const {
    const auto found = read(text);
    REQUIRE(to_lines(found.read.faults) == "");
    return found.read.values;
  }
  broker_config broker(const std::string& text) const { return values(text).broker; }
  std::string faults(const std::string& text) const { return to_lines(read(text).read.faults); }

  /// Whether the only fault is about the first line.
  bool refuses(const std::string& text) const {
    const auto found = read(text).read.faults;
    return found.size() == 1 && found.front().where == name + ":1";
  }

  void add_store(const std::string& root, bool is_ours) {
    files[root + "/commitlog/00000000000000000000"] = "";
    if (is_ours) files[root + "/config/storeIdentity.json"] = "{}";
  }
};

} // namespace cafmq::test
