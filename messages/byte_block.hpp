#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace cafmq {

/// An immutable, shared run of bytes: records travel in it. Copies cost one atomic increment; the
/// bytes are copied only where a block leaves the process.
class byte_block {
public:
  using bytes = std::vector<std::uint8_t>;

  byte_block() = default;
  explicit byte_block(bytes content)
      : content_(std::make_shared<const bytes>(std::move(content))) {}

  const std::uint8_t* data() const { return content_ ? content_->data() : nullptr; }
  std::size_t size() const { return content_ ? content_->size() : 0; }
  bool empty() const { return size() == 0; }
  std::span<const std::uint8_t> span() const { return {data(), size()}; }
  std::string_view view() const { return {reinterpret_cast<const char*>(data()), size()}; }

private:
  std::shared_ptr<const bytes> content_;
};

/// Bytes that count against a memory budget of this process until the last copy is gone. Other
/// reads may wait for that, so keep only the `Bytes`. Assigning other bytes keeps the charge.
template <class Bytes>
struct budgeted : Bytes {
  budgeted() = default;
  budgeted(Bytes content, std::shared_ptr<void> taken = {}) // NOLINT(google-explicit-constructor)
      : Bytes(std::move(content)), charge(std::move(taken)) {}

  budgeted& operator=(Bytes content) {
    Bytes::operator=(std::move(content));
    return *this;
  }

  std::shared_ptr<void> charge{};
};

} // namespace cafmq
