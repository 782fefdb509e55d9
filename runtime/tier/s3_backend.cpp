#include "runtime/tier/s3_backend.hpp"

#include <atomic>
#include <thread>

#include "runtime/backup/curl_transport.hpp"
#include "runtime/backup/s3_location.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

using shared_flag = std::shared_ptr<std::atomic<bool>>;

class s3_backend : public tier_backend {
public:
  s3_backend(const backup::s3_settings& settings, backup::s3_ports ports, shared_flag is_cancelled)
      : location_(settings, std::move(ports)), is_cancelled_(std::move(is_cancelled)) {}

  caf::expected<void> put(const std::string& name, std::string_view contents) override {
    return location_.put(name, contents);
  }

  caf::expected<bool> get(const std::string& name, std::int64_t at, std::int64_t bytes,
                          std::string& out) override {
    auto found =
      location_.get_range(name, static_cast<std::size_t>(at), static_cast<std::size_t>(bytes), out);
    if (!found && code_of(found.error()) != errc::store_corrupt)
      return make_error(errc::io_error, sentence(found.error()));
    return found;
  }

  caf::expected<listing> list(const std::string& folder) override {
    listing found;
    const auto add = [&](const std::string& name, std::int64_t bytes) {
      found.push_back({name, bytes});
    };
    if (const auto done = location_.list(folder, add); !done) return done.error();
    return found;
  }

  caf::expected<void> remove(const std::string& name) override { return location_.remove(name); }
  void cancel() override { *is_cancelled_ = true; }

private:
  backup::s3_location location_;
  shared_flag is_cancelled_;
};

} // namespace

caf::expected<backup::s3_settings> resolve_s3_tier(std::string_view url, const std::string& folder,
                                                   const backup::environment& variable) {
  const auto parsed = parse_tier_url(url);
  if (!parsed) return parsed.error();
  auto settings = backup::resolve_s3(parsed->place + "/" + folder, parsed->options, variable);
  if (settings) settings->attempts_max = 2; // the broker repeats what has failed
  return settings;
}

caf::expected<std::shared_ptr<tier_backend>> make_s3_backend(const backup::s3_settings& settings) {
  const auto is_cancelled = std::make_shared<std::atomic<bool>>(false);
  auto send = backup::make_curl_transport(settings.ca_bundle, [=] { return is_cancelled->load(); });
  if (!send) return send.error();
  const auto pause = [](std::chrono::milliseconds time) { std::this_thread::sleep_for(time); };
  return std::shared_ptr<tier_backend>{std::make_shared<s3_backend>(
    settings, backup::s3_ports{std::move(*send), pause, system_wall_clock()}, is_cancelled)};
}

} // namespace cafmq
