#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// The place of one broker name's tier: a prefix in a bucket, or a folder. Names are relative to
/// it, with `/` between their parts.
///
/// Any thread may call, and no call blocks. Each callback runs once, in any thread, within a time
/// limit; it may be dropped when the process stops. Reads do not wait for writes. Errors:
/// message_not_found for an absent object, else io_error. A failed write may still take effect.
class object_store {
public:
  struct listed_object {
    std::string name; ///< with its folder
    std::int64_t bytes = 0;
  };
  template <class T>
  using callback = std::function<void(caf::expected<T>)>;

  virtual ~object_store() = default;

  /// Succeeds when the whole object is durable, and the receiver has verified its checksum.
  virtual void put(std::string name, byte_block contents, callback<void> done) = 0;
  /// Exactly `bytes` bytes from `at` on. A range without bytes is an error.
  virtual void get(std::string name, std::int64_t at, std::int64_t bytes,
                   callback<byte_block> done) = 0;
  /// All objects of a folder, in any order. `folder` has no final `/`; empty: those of all folders.
  /// Error: also message_not_found, if the place itself is missing.
  virtual void list(std::string folder, callback<std::vector<listed_object>> done) = 0;
  /// An absent object is no error.
  virtual void remove(std::string name, callback<void> done) = 0;
  /// Creates the place of a new tier, where that is needed.
  virtual void prepare(const callback<void>& done) { done(caf::unit); }
};

} // namespace cafmq
