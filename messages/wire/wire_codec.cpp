#include "messages/wire/wire_codec.hpp"

#include "messages/append_bytes.hpp"

namespace cafmq::wire {

void writer::append(const void* bytes, std::size_t size) {
  append_bytes(out_, std::string_view{static_cast<const char*>(bytes), size});
}

void writer::write_bytes(const void* bytes, std::size_t size) {
  // Otherwise the fields behind a large block would make the buffer grow again, and copy it.
  constexpr std::size_t later_fields_bytes = 512;
  if (const auto needed = out_.size() + sizeof(length) + size; needed > out_.capacity())
    out_.reserve(std::max(needed + later_fields_bytes, 2 * out_.capacity()));
  write(static_cast<length>(size));
  append(bytes, size);
}

std::size_t writer::begin_struct() {
  write(length{0});
  return out_.size();
}

void writer::end_struct(std::size_t start) {
  store_big_endian(reinterpret_cast<std::uint8_t*>(&out_[start - sizeof(length)]),
                   static_cast<length>(out_.size() - start));
}

const std::uint8_t* reader::take(std::size_t size) {
  if (size > rest_.size()) return nullptr;
  const auto* first = reinterpret_cast<const std::uint8_t*>(rest_.data());
  rest_.remove_prefix(size);
  return first;
}

bool reader::read_count(length& count, std::size_t element_bytes) {
  if (!read(count) || count > rest_.size() || count * element_bytes > list_bytes_left_)
    return false;
  list_bytes_left_ -= count * element_bytes;
  return true;
}

bool reader::read(bool& x) {
  std::uint8_t byte = 0;
  if (!read(byte)) return false;
  x = byte == 1;
  return byte <= 1;
}

bool reader::read(std::string_view& x) {
  length size = 0;
  if (!read_count(size, 0)) return false;
  x = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return true;
}

bool reader::read(std::string& x) {
  std::string_view bytes;
  if (!read(bytes)) return false;
  x = bytes;
  return true;
}

bool reader::read(byte_block& x) {
  std::string_view bytes;
  if (!read(bytes)) return false;
  const auto* first = reinterpret_cast<const std::uint8_t*>(bytes.data());
  x = bytes.empty() ? byte_block{} : byte_block{byte_block::bytes(first, first + bytes.size())};
  return true;
}

bool reader::read(std::vector<char>& x) {
  std::string_view bytes;
  if (!read(bytes)) return false;
  x.assign(bytes.begin(), bytes.end());
  return true;
}

} // namespace cafmq::wire
