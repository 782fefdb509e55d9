#include "actors/controller/raft/raft_library.hpp"

#include <algorithm>
#include <cassert>
#include <cstring>
#include <new>
#include <span>
#include <string>

namespace cafmq {

namespace {

template <class T>
T* allocate(std::size_t bytes) {
  auto* memory = raft_malloc(bytes == 0 ? 1 : bytes); // never null, since null means "no entries"
  if (memory == nullptr) throw std::bad_alloc{};
  return static_cast<T*>(memory);
}

raft_buffer buffer_of(const std::string& text) {
  raft_buffer result{allocate<char>(text.size()), text.size()};
  std::memcpy(result.base, text.data(), text.size());
  return result;
}

std::string text_of(const raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

constexpr std::size_t aligned(std::size_t bytes) { return (bytes + 7) / 8 * 8; }

append_request letter_of(const raft_append_entries& x) {
  return {x.term, x.prev_log_index, x.prev_log_term, x.leader_commit,
          records_of(x.entries, x.n_entries)};
}

install_request letter_of(const raft_install_snapshot& x) {
  return {x.term, {x.last_index, x.last_term, x.conf.n, x.conf_index, text_of(x.data)}};
}

#ifdef RAFT_VERSION_NUMBER
// The values of `vote_answer::trial`. The library reads `pre_vote` only in results of version 2.
constexpr std::uint64_t pre_vote_unknown = 0, pre_vote_yes = 1, pre_vote_no = 2;

void set_pre_vote(raft_request_vote_result& result, std::uint64_t value) {
  result.version = value == pre_vote_unknown ? 1 : 2;
  result.pre_vote = value == pre_vote_yes;
}

std::uint64_t pre_vote_of(const raft_request_vote_result& result) {
  if (result.version < 2) return pre_vote_unknown;
  return result.pre_vote ? pre_vote_yes : pre_vote_no;
}
#else
void set_pre_vote(raft_request_vote_result& result, std::uint64_t value) {
  result.pre_vote = static_cast<raft_tribool>(value);
}

std::uint64_t pre_vote_of(const raft_request_vote_result& result) { return result.pre_vote; }
#endif

/// Sets fields by name, because versions of the library have different ones. The others stay zero.
struct message_writer {
  raft_message& out;

  void operator()(const vote_request& x) const {
    out.type = RAFT_IO_REQUEST_VOTE;
    auto& to = out.request_vote = {};
    to.term = x.term;
    to.candidate_id = x.candidate;
    to.last_log_index = x.last_index;
    to.last_log_term = x.last_term;
    to.disrupt_leader = x.disrupts;
    to.pre_vote = x.is_trial;
  }
  void operator()(const vote_answer& x) const {
    out.type = RAFT_IO_REQUEST_VOTE_RESULT;
    auto& to = out.request_vote_result = {};
    to.term = x.term;
    to.vote_granted = x.is_granted;
    set_pre_vote(to, x.trial);
  }
  void operator()(const append_request& x) const {
    out.type = RAFT_IO_APPEND_ENTRIES;
    auto& to = out.append_entries = {};
    to.term = x.term;
    to.prev_log_index = x.previous_index;
    to.prev_log_term = x.previous_term;
    to.leader_commit = x.agreed_index;
    to.entries = entries_of(x.records);
    to.n_entries = static_cast<unsigned>(x.records.size());
  }
  void operator()(const append_answer& x) const {
    out.type = RAFT_IO_APPEND_ENTRIES_RESULT;
    auto& to = out.append_entries_result = {};
    to.term = x.term;
    to.rejected = x.rejected;
    to.last_log_index = x.last_index;
  }
  void operator()(const install_request& x) const {
    out.type = RAFT_IO_INSTALL_SNAPSHOT;
    auto& to = out.install_snapshot = {};
    to.term = x.term;
    to.last_index = x.image.index;
    to.last_term = x.image.term;
    to.conf = configuration_of(x.image.members);
    to.conf_index = x.image.members_index;
    to.data = buffer_of(x.image.table);
  }
  void operator()(const candidacy_request& x) const {
    out.type = RAFT_IO_TIMEOUT_NOW;
    auto& to = out.timeout_now = {};
    to.term = x.term;
    to.last_log_index = x.last_index;
    to.last_log_term = x.last_term;
  }
  void operator()(const roll_call&) const {}
  void operator()(const roll_answer&) const {}
};

} // namespace

raft_configuration configuration_of(std::uint64_t count) {
  raft_configuration result;
  raft_configuration_init(&result);
  for (std::uint64_t id = 1; id <= count; ++id)
    if (raft_configuration_add(&result, id, std::to_string(id).c_str(), RAFT_VOTER) != 0)
      throw std::bad_alloc{};
  return result;
}

raft_record first_record(std::uint64_t count) {
  auto members = configuration_of(count);
  raft_buffer encoded{};
  if (raft_configuration_encode(&members, &encoded) != 0) throw std::bad_alloc{};
  raft_record result{1, raft_record::kind::members, text_of(encoded)};
  // The library leaves the bytes that fill the last eight as they were in memory.
  std::size_t used = 1 + 8;
  for (unsigned i = 0; i < members.n; ++i)
    used += 8 + std::strlen(members.servers[i].address) + 1 + 1;
  std::fill(result.content.begin() + static_cast<std::ptrdiff_t>(used), result.content.end(), '\0');
  raft_free(encoded.base);
  raft_configuration_close(&members);
  return result;
}

/// One array, and one block for all contents, each aligned.
raft_entry* entries_of(const std::vector<raft_record>& records) {
  if (records.empty()) return nullptr;
  std::size_t bytes = 0;
  for (const auto& one : records)
    bytes += aligned(one.content.size());
  auto* const batch = allocate<char>(bytes);
  auto* const result = allocate<raft_entry>(records.size() * sizeof(raft_entry));
  auto* at = batch;
  for (std::size_t i = 0; i < records.size(); ++i) {
    const auto& one = records[i];
    std::memcpy(at, one.content.data(), one.content.size());
    const auto type = static_cast<decltype(raft_entry::type)>(one.what);
    result[i] = {one.term, type, {at, one.content.size()}, batch};
    at += aligned(one.content.size());
  }
  return result;
}

std::vector<raft_record> records_of(const raft_entry* entries, std::size_t count) {
  std::vector<raft_record> result;
  for (const auto& entry : std::span{entries, count}) {
    const auto kind = static_cast<raft_record::kind>(entry.type);
    // The library does not initialize a barrier's bytes; they must not reach a disk or a peer.
    result.push_back(
      {entry.term, kind,
       kind == raft_record::kind::barrier ? std::string(entry.buf.len, '\0') : text_of(entry.buf)});
  }
  return result;
}

raft_snapshot* snapshot_of(const raft_image& image) {
  auto* const result = allocate<raft_snapshot>(sizeof(raft_snapshot));
  auto* const buffers = allocate<raft_buffer>(sizeof(raft_buffer));
  *buffers = buffer_of(image.table);
  *result = {image.index,         image.term, configuration_of(image.members),
             image.members_index, buffers,    1};
  return result;
}

raft_image image_of(const raft_snapshot& snapshot) {
  std::string table;
  for (unsigned i = 0; i < snapshot.n_bufs; ++i)
    table += text_of(snapshot.bufs[i]);
  return {snapshot.index, snapshot.term, snapshot.configuration.n, snapshot.configuration_index,
          std::move(table)};
}

std::optional<raft_letter> letter_of(const raft_message& message) {
  switch (message.type) {
    case RAFT_IO_REQUEST_VOTE: {
      const auto& x = message.request_vote;
      return vote_request{x.term,          x.candidate_id,   x.last_log_index,
                          x.last_log_term, x.disrupt_leader, x.pre_vote};
    }
    case RAFT_IO_REQUEST_VOTE_RESULT: {
      const auto& x = message.request_vote_result;
      return vote_answer{x.term, x.vote_granted, pre_vote_of(x)};
    }
    case RAFT_IO_APPEND_ENTRIES: return letter_of(message.append_entries);
    case RAFT_IO_APPEND_ENTRIES_RESULT: {
      const auto& x = message.append_entries_result;
      return append_answer{x.term, x.rejected, x.last_log_index};
    }
    case RAFT_IO_INSTALL_SNAPSHOT: return letter_of(message.install_snapshot);
    case RAFT_IO_TIMEOUT_NOW: {
      const auto& x = message.timeout_now;
      return candidacy_request{x.term, x.last_log_index, x.last_log_term};
    }
    default: return std::nullopt;
  }
}

raft_message message_of(const raft_letter& letter) {
  raft_message result{};
  std::visit(message_writer{result}, letter);
  return result;
}

} // namespace cafmq
