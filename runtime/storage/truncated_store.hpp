#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <string>

#include "actors/broker/store/store_directory.hpp"
#include "messages/codec/record.hpp"
#include "messages/producing.hpp"

namespace cafmq {

/// A message that a replica has set aside.
struct truncated_message {
  const record_view& record;
  send_batch again; ///< what sends it again, with its id, delay or transaction
};

/// Calls `visit` for each message in the store's folder `truncated`. It leaves out the broker's own
/// records, and those that wait for something whose outcome is in the folder, too. The broker may
/// be running. Returns the paths of the files. Error: io_error.
caf::expected<std::vector<std::string>>
read_truncated(store_directory& directory, const std::function<void(truncated_message)>& visit);

} // namespace cafmq
