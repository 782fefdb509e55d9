#include "actors/controller/raft/raft_codec.hpp"

#include <array>
#include <limits>
#include <utility>

#include "messages/codec/big_endian.hpp"

namespace cafmq {

namespace {

constexpr std::uint64_t number_bytes = 8;
constexpr std::uint64_t number_max = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint64_t record_bytes_min = 3 * number_bytes;
constexpr auto kind_max = static_cast<std::uint64_t>(raft_record::kind::members);
/// libraft's three answers: unknown, yes, no.
constexpr std::uint64_t trial_max = 2;

struct letter_writer {
  field_writer& out;

  void operator()(const vote_request& x) const {
    out.add(x.term);
    out.add(x.candidate);
    out.add(x.last_index);
    out.add(x.last_term);
    out.add(x.disrupts);
    out.add(x.is_trial);
  }
  void operator()(const vote_answer& x) const {
    out.add(x.term);
    out.add(x.is_granted);
    out.add(x.trial);
  }
  void operator()(const append_request& x) const {
    out.add(x.term);
    out.add(x.previous_index);
    out.add(x.previous_term);
    out.add(x.agreed_index);
    add_records(out, x.records);
  }
  void operator()(const append_answer& x) const {
    out.add(x.term);
    out.add(x.rejected);
    out.add(x.last_index);
  }
  void operator()(const install_request& x) const {
    out.add(x.term);
    add_image(out, x.image);
  }
  void operator()(const candidacy_request& x) const {
    out.add(x.term);
    out.add(x.last_index);
    out.add(x.last_term);
  }
  void operator()(const roll_call& x) const { out.add(x.chance); }
  void operator()(const roll_answer& x) const {
    out.add(x.chance);
    out.add(x.term);
    out.add(x.has_log);
  }
};

/// The order of the alternatives is the order of their numbers in a letter. Braces read the fields
/// from left to right.
raft_letter read_kind(std::uint64_t kind, field_reader& in) {
  switch (kind) {
    case 0:
      return vote_request{in.number(), in.number(), in.number(), in.number(), in.flag(), in.flag()};
    case 1: return vote_answer{in.number(), in.flag(), in.number_in(0, trial_max)};
    case 2:
      return append_request{in.number(), in.number(), in.number(), in.number(), read_records(in)};
    case 3: return append_answer{in.number(), in.number(), in.number()};
    case 4: return install_request{in.number(), read_image(in)};
    case 5: return candidacy_request{in.number(), in.number(), in.number()};
    case 6: return roll_call{in.number()};
    default: return roll_answer{in.number(), in.number(), in.flag()};
  }
}

} // namespace

void field_writer::add(std::uint64_t number) {
  std::array<std::uint8_t, number_bytes> field{};
  store_big_endian(field.data(), number);
  bytes_.append(field.begin(), field.end());
}

void field_writer::add(std::string_view text) {
  add(std::uint64_t{text.size()});
  bytes_ += text;
}

std::uint64_t field_reader::number() {
  is_good_ = is_good_ && rest_.size() >= number_bytes;
  if (!is_good_) return 0;
  const auto value =
    load_big_endian<std::uint64_t>(reinterpret_cast<const std::uint8_t*>(rest_.data()));
  rest_.remove_prefix(number_bytes);
  return value;
}

std::uint64_t field_reader::number_in(std::uint64_t min, std::uint64_t max) {
  const auto value = number();
  is_good_ = is_good_ && value >= min && value <= max;
  return is_good_ ? value : min;
}

std::string field_reader::text() {
  const auto size = count(1);
  std::string result{rest_.substr(0, size)};
  rest_.remove_prefix(size);
  return result;
}

std::uint64_t field_reader::count(std::uint64_t element_bytes) {
  const auto value = number();
  is_good_ = is_good_ && value <= rest_.size() / element_bytes;
  return is_good_ ? value : 0;
}

void add_records(field_writer& to, const std::vector<raft_record>& records) {
  to.add(std::uint64_t{records.size()});
  for (const auto& one : records) {
    to.add(one.term);
    to.add(static_cast<std::uint64_t>(one.what));
    to.add(one.content);
  }
}

std::vector<raft_record> read_records(field_reader& from) {
  std::vector<raft_record> result(from.count(record_bytes_min));
  for (auto& one : result) {
    one.term = from.number_in(1, number_max);
    one.what = static_cast<raft_record::kind>(from.number_in(1, kind_max));
    one.content = from.text();
  }
  return result;
}

void add_image(field_writer& to, const raft_image& image) {
  to.add(image.index);
  to.add(image.term);
  to.add(image.members);
  to.add(image.members_index);
  to.add(image.table);
}

raft_image read_image(field_reader& from) {
  return {from.number_in(1, number_max), from.number_in(1, number_max),
          from.number_in(1, controllers_max), from.number_in(1, number_max), from.text()};
}

std::string write_letter(const raft_letter& letter) {
  field_writer out;
  out.add(std::uint64_t{letter.index()});
  std::visit(letter_writer{out}, letter);
  return out.take();
}

std::optional<raft_letter> read_letter(std::string_view bytes) {
  field_reader in{bytes};
  const auto kind = in.number_in(0, std::variant_size_v<raft_letter> - 1);
  if (!in.is_good()) return std::nullopt;
  auto letter = read_kind(kind, in);
  if (!in.is_done()) return std::nullopt;
  return letter;
}

} // namespace cafmq
