#pragma once

#include <functional>

#include "actors/broker/metadata_store/metadata_files.hpp"

namespace cafmq {

/// The text of a file with a mark that one flipped bit has made invalid; nullopt: it is not that.
std::optional<std::string> repair_marked(const std::string& text);

/// D33: the same files with checksums (text_checksum.hpp). A read that repairs a file also rewrites
/// it, logs that, and calls `on_repair`.
metadata_files with_checksums(const metadata_files& files, const std::function<void()>& on_repair);

} // namespace cafmq
