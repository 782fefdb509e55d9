#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace cafmq {

// What controllers write to their disks and to each other. Every number takes eight bytes,
// big-endian; a text has its length before it, a list the number of its elements.

/// Puts numbers and texts behind each other.
class field_writer {
public:
  void add(std::uint64_t number);
  void add(std::int64_t number) { add(static_cast<std::uint64_t>(number)); }
  void add(bool value) { add(std::uint64_t{value}); }
  void add(std::string_view text);
  void add(const char*) = delete; // else a bool
  std::string take() { return std::move(bytes_); }

private:
  std::string bytes_;
};

/// Reads them again. What does not fit is read as the smallest value, and `is_good` is false from
/// then on.
class field_reader {
public:
  explicit field_reader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t number();
  std::int64_t signed_number() { return static_cast<std::int64_t>(number()); }
  std::uint64_t number_in(std::uint64_t min, std::uint64_t max);
  bool flag() { return number_in(0, 1) == 1; }
  std::string text();
  /// The length of a list whose elements take `element_bytes` at least.
  std::uint64_t count(std::uint64_t element_bytes);

  bool is_good() const { return is_good_; }
  /// All was read, and nothing is left.
  bool is_done() const { return is_good_ && rest_.empty(); }

private:
  std::string_view rest_;
  bool is_good_ = true;
};

inline constexpr std::uint64_t controllers_max = 99;

/// An entry of the log that the controllers share.
struct raft_record {
  /// Numbered as in libraft.
  enum class kind : std::uint8_t {
    command = 1, ///< changes the table
    barrier = 2, ///< changes nothing; who waits for it knows that all before it is agreed
    members = 3, ///< who the controllers are; the first entry
  };
  std::uint64_t term = 0;
  kind what = kind::command;
  std::string content;

  bool operator==(const raft_record&) const = default;
};

/// The table as of one entry, in the place of the entries up to it.
struct raft_image {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint64_t members = 0;       ///< how many controllers there are, with the ids from 1 on
  std::uint64_t members_index = 0; ///< of the entry that says so
  std::string table;

  bool operator==(const raft_image&) const = default;
};

// -- between controllers: the letters of the Raft paper, figure 2 ---------------------------------

struct vote_request {
  std::uint64_t term = 0;
  std::uint64_t candidate = 0;
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;
  bool disrupts = false; ///< the leader itself has asked for this election
  bool is_trial = false; ///< asks only whether an election would succeed

  bool operator==(const vote_request&) const = default;
};

struct vote_answer {
  std::uint64_t term = 0;
  bool is_granted = false;
  std::uint64_t trial = 0; ///< libraft's answer to "was it one": 0 unknown, 1 yes, 2 no

  bool operator==(const vote_answer&) const = default;
};

struct append_request {
  std::uint64_t term = 0;
  std::uint64_t previous_index = 0;
  std::uint64_t previous_term = 0;
  std::uint64_t agreed_index = 0;
  std::vector<raft_record> records;

  bool operator==(const append_request&) const = default;
};

struct append_answer {
  std::uint64_t term = 0;
  std::uint64_t rejected = 0; ///< 0: it was accepted
  std::uint64_t last_index = 0;

  bool operator==(const append_answer&) const = default;
};

struct install_request {
  std::uint64_t term = 0;
  raft_image image;

  bool operator==(const install_request&) const = default;
};

struct candidacy_request {
  std::uint64_t term = 0;
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;

  bool operator==(const candidacy_request&) const = default;
};

/// In which term are you? A controller with an empty disk asks all others before it takes part, and
/// the leading one asks whether it still is.
struct roll_call {
  std::uint64_t chance = 0; ///< so that answers to an earlier call are told apart

  bool operator==(const roll_call&) const = default;
};

struct roll_answer {
  std::uint64_t chance = 0;
  std::uint64_t term = 0;
  bool has_log = false; ///< it has agreed to something before

  bool operator==(const roll_answer&) const = default;
};

using raft_letter = std::variant<vote_request, vote_answer, append_request, append_answer,
                                 install_request, candidacy_request, roll_call, roll_answer>;

std::string write_letter(const raft_letter& letter);
/// nullopt for anything that `write_letter` does not write.
std::optional<raft_letter> read_letter(std::string_view bytes);

void add_records(field_writer& to, const std::vector<raft_record>& records);
std::vector<raft_record> read_records(field_reader& from);
void add_image(field_writer& to, const raft_image& image);
raft_image read_image(field_reader& from);

} // namespace cafmq
