#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "runtime/backup/object_location.hpp"
#include "runtime/backup/s3_client.hpp"

namespace cafmq::backup {

struct xml_element;

/// Objects in an S3 bucket. Each object is one PUT, so a broken upload leaves nothing behind.
class s3_location : public object_location {
public:
  s3_location(const s3_settings& settings, s3_ports ports)
      : name_(settings.name), prefix_(settings.prefix), client_(settings, std::move(ports)) {}
  /// With the real network and clock. It contacts no server yet. Error: io_error, without libcurl.
  static caf::expected<std::shared_ptr<object_location>> open(const s3_settings& settings);

  std::string description() const override { return name_; }
  bool may_list_late() const override { return true; }
  caf::expected<void> list(const std::string& folder, const object_visitor& visit) override;
  caf::expected<void> list_readable(const std::string& folder,
                                    const object_visitor& visit) override;
  caf::expected<void> put(const std::string& object, std::string_view bytes) override;
  caf::expected<bool> get(const std::string& object, std::int64_t bytes_max,
                          std::string& out) override;
  caf::expected<void> remove(const std::string& object) override;
  caf::expected<bool> get_range(const std::string& object, std::size_t at, std::size_t bytes,
                                std::string& out) override;
  void cancel() override { *is_cancelled_ = true; }

private:
  /// `verb` and `object` are for errors.
  caf::expected<http_reply> ask(const s3_client::request& request, const char* verb,
                                const std::string& object, std::string& response);
  caf::error failure(const char* verb, const std::string& object, const caf::error& why) const;
  using entry_filter =
    std::function<caf::expected<bool>(const std::string& object, const xml_element& entry)>;
  caf::expected<void> list_if(const std::string& folder, const entry_filter& is_wanted,
                              const object_visitor& visit);
  caf::expected<bool> is_readable(const std::string& object, std::string storage_class);

  std::string name_;
  std::string prefix_;
  s3_client client_;
  /// Shared with the transport.
  std::shared_ptr<std::atomic<bool>> is_cancelled_ = std::make_shared<std::atomic<bool>>(false);
  std::atomic<bool> has_seen_versions_{false};
  std::set<std::string> found_readable_; ///< of the objects whose class does not tell
};

} // namespace cafmq::backup
