#pragma once

#include <functional>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "messages/codec/text_checksum.hpp"

namespace cafmq {

/// The text of a file with a mark that one flipped bit has made invalid; nullopt: it is not that.
std::optional<std::string> repair_marked(const std::string& text);

/// Whether a file whose mark is not valid has had one.
bool has_traces_of_mark(std::string_view text);

/// By its mark, or else by its last line.
checked_text check_stored(const std::string& stored);

/// D33: the same files with checksums (text_checksum.hpp). A read that repairs a file also rewrites
/// it, logs that, and calls `on_repair`. Error of a read: store_corrupt, if the file fails its
/// checksum.
metadata_files with_checksums(const metadata_files& files, const std::function<void()>& on_repair);

} // namespace cafmq
