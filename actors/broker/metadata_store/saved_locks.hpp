#pragma once

#include <map>
#include <vector>

#include "messages/codec/metadata_json.hpp"
#include "messages/copying.hpp"

// O3: consumerOffset.json has the queue owners of each group that holds a lock, because an acting
// slave and a master on a full disk cannot log them. They are among the document's `others`.

namespace cafmq {

using owners_by_group = std::map<group_name, save_owners>;

void add_saved_locks(offsets_document& document, const owners_by_group& owners);
/// Removes them from `others`. None if they are malformed, or from another version of the file: a
/// release that does not know them writes them back unchanged.
owners_by_group take_saved_locks(std::string& others, const data_version& version);

} // namespace cafmq
