#pragma once

#include <caf/expected.hpp>
#include <memory>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "runtime/node/broker_assembly.hpp"

namespace cafmq {

/// The store of a broker that does not know yet whether it is the master.
caf::expected<std::unique_ptr<message_store>> open_store(const broker_config& config,
                                                         const broker_ports& ports);

/// Checks the files against the store's manifest, and has `ports.metadata` list new ones there.
caf::expected<loaded_metadata> read_metadata(broker_ports& ports, const message_store& store,
                                             bool has_changed_settings);

store_past past_of(const message_store& store, const broker_config& config);

} // namespace cafmq
