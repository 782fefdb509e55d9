#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace cafmq {

enum class mending_mode : std::uint8_t {
  write,
  dry_run, ///< changes nothing and says the same
};

struct repaired_place {
  std::string where;   ///< the file and the offset in it
  std::string outcome; ///< "message X is restored"
};

struct mending_summary {
  std::int64_t restored = 0;   ///< messages that can be read again
  std::int64_t lost = 0;       ///< places whose messages are lost
  std::int64_t lost_bytes = 0; ///< in these places
  std::string
    copies_directory; ///< where the damaged bytes were copied to; empty: nothing was damaged
  std::vector<repaired_place> places{};
};

/// Mends the log of a store that no broker runs on, so that every broker of this format, Apache's
/// included, reads it to its end. What only its header had lost becomes a message again. In the
/// place of what is lost come records that no consumer is given; the messages keep their offsets.
///
/// The damaged bytes are copied aside first, and each place is on the disk before the next is
/// touched: it can be stopped at any time, and run again. `say` is given a sentence for each place.
/// Errors: as `verify_store`; io_error.
caf::expected<mending_summary> mend_store(const std::string& directory, mending_mode mode,
                                          const std::function<void(const std::string&)>& say);

} // namespace cafmq
