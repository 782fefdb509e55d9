#include "actors/broker/store/recovery/unfinished_restore.hpp"

#include "actors/broker/store/recovery/store_manifest.hpp"
#include "messages/errors.hpp"

namespace cafmq {

caf::error check_restore_finished(const store_directory& directory) {
  const auto text = directory.read_small(manifest_path);
  const auto manifest = text && *text ? read_manifest(**text) : std::nullopt;
  if (!manifest || manifest->synced.end.value != INT64_MAX) return {};
  return make_error(errc::store_corrupt,
                    directory.description() + " holds an " + manifest->fingerprint
                      + "; run cafmq backup restore again, or empty the directory");
}

} // namespace cafmq
