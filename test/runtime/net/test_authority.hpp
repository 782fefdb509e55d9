#pragma once

#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <string>

#include "config/node_config.hpp"
#include "runtime/net/certificate.hpp"
#include "support/child_process.hpp"

namespace cafmq::test {

/// A certificate authority with its files in a temporary directory.
class test_authority {
public:
  test_authority() { write(trust_file(), to_pem(*root_.certificate)); }

  std::string trust_file() const { return directory_ / "authority.pem"; }
  std::string certificate_file(const std::string& name) const { return directory_ / name + ".pem"; }
  std::string key_file(const std::string& name) const { return directory_ / name + ".key"; }
  std::string pem() const { return to_pem(*root_.certificate); }

  /// Writes the files of `name`, and returns the certificate's PEM.
  std::string issue(const std::string& name, certificate_request request) const {
    if (request.lifetime.count() == 0) request.lifetime = std::chrono::days{1};
    const auto made = issue_certificate(request, &root_);
    REQUIRE(made.key);
    write(key_file(name), to_pem(*made.key));
    write(certificate_file(name), to_pem(*made.certificate));
    return to_pem(*made.certificate);
  }
  std::string issue_node(const std::string& name, const std::string& host = "127.0.0.1") const {
    return issue(name, {.common_name = default_node_name, .hosts = {host}});
  }

  cluster_tls_config node_settings(const std::string& name, cluster_tls_mode mode) const {
    return {mode, certificate_file(name), key_file(name), trust_file()};
  }
  client_config client_settings(const std::string& name) const {
    return {.use_tls = true,
            .tls_trust_cert_path = trust_file(),
            .tls_cert_path = certificate_file(name),
            .tls_key_path = key_file(name)};
  }

  /// Atomically, because a node may be watching the file.
  static void write(const std::string& file, const std::string& text) {
    std::ofstream{file + ".new"} << text;
    std::filesystem::rename(file + ".new", file);
  }

private:
  temporary_directory directory_;
  certified_key root_ = issue_certificate({certificate_kind::authority,
                                           directory_.path().substr(directory_.path().rfind('/')),
                                           {},
                                           std::chrono::days{30}},
                                          nullptr);
};

} // namespace cafmq::test
