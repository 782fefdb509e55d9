#include "actors/controller/raft/raft_door.hpp"

#include <algorithm>
#include <cassert>
#include <cstring>
#include <optional>
#include <utility>

namespace cafmq {

namespace {

/// The number of records after which an image of the table replaces them. Some stay for controllers
/// that were away.
constexpr unsigned image_after_records = 1'024;
constexpr unsigned records_kept = 128;
constexpr unsigned image_retry_ms = 2'000;

unsigned to_ms(std::chrono::milliseconds time) { return static_cast<unsigned>(time.count()); }

caf::error contradiction(const std::string& detail) {
  return make_error(errc::store_corrupt,
                    "the log of this controller contradicts what the others have committed ("
                      + detail
                      + "); delete its controllerStorePath, and it restores its state from them");
}

} // namespace

raft_door::raft_door(const raft_settings& settings, raft_disk& disk, const raft_ports& ports)
    : settings_(settings), disk_(disk), ports_(ports) {}

raft_door::~raft_door() { close(); }

void raft_door::open(milliseconds now) {
  assert(!disk_.memory().records.empty() || disk_.memory().image);
  now_ = now;
  wire_disk();
  wire_table();
  const auto address = std::to_string(settings_.id);
  if (raft_init(&raft_, &io_, &table_, settings_.id, address.c_str()) != 0)
    return fail(make_error(errc::system_error, "the controller cannot start"));
  is_open_ = true;
  tracer_.emit = [](auto...) {};
  raft_.tracer = &tracer_;
  raft_set_election_timeout(&raft_, to_ms(settings_.election_timeout));
  raft_set_heartbeat_timeout(&raft_, to_ms(settings_.heartbeat));
  raft_set_install_snapshot_timeout(&raft_, image_retry_ms);
  raft_set_snapshot_threshold(&raft_, image_after_records);
  raft_set_snapshot_trailing(&raft_, records_kept);
  raft_set_pre_vote(&raft_, true);
#ifdef RAFT_VERSION_NUMBER
  raft_set_capacity_threshold(&raft_, 0); // else it refuses commands: our disk reports no capacity
#endif
  enter([this] {
    if (raft_start(&raft_) != 0)
      fail(
        make_error(errc::store_corrupt, std::string{"the controller cannot recover from its disk: "}
                                          + raft_errmsg(&raft_)));
  });
}

void raft_door::close() {
  if (!std::exchange(is_open_, false)) return;
  is_closing_ = true;
  settle_requests();
  if (submitted_) complete_command(agreement::unknown);
  raft_close(&raft_, nullptr);
  while (!later_.empty()) { // the last one frees the library's memory
    const auto next = std::move(later_.front());
    later_.pop_front();
    next();
  }
}

void raft_door::tick(milliseconds now) {
  now_ = now;
#ifdef RAFT_VERSION_NUMBER
  // Guard "no early tick": a tick before a heartbeat is due sends nothing, so at the next one the
  // followers count as unreachable, and the next command then waits for a heartbeat.
  if (is_open_ && raft_.state == RAFT_LEADER && library_time() < raft_timeout(&raft_)) return;
#endif
  enter([this] { tick_(&io_); });
}

void raft_door::receive(std::uint64_t from, const raft_letter& letter, milliseconds now) {
  now_ = now;
  if (!is_open_ || is_out_of_place(letter)) return;
  if (const auto* more = std::get_if<append_request>(&letter)) {
    if (contradicts_committed(*more))
      return enter([this] { fail(contradiction("a committed record has another term")); });
    match_bound_ = more->previous_index + more->records.size();
  }
  if (const auto* all = std::get_if<install_request>(&letter)) match_bound_ = all->image.index;
  auto message = message_of(letter);
  const auto address = std::to_string(from);
  message.server_id = from;
  message.server_address = address.c_str();
  enter([&] { receive_(&io_, &message); });
}

void raft_door::propose(std::string command, answer then) {
  commands_.push_back({std::move(command), std::move(then)});
  enter([] {});
}

void raft_door::resign(std::uint64_t successor) {
  if (!leads() || settings_.members == 1) return;
  enter([&] { raft_transfer(&raft_, &transfer_, successor, nullptr); });
}

void raft_door::campaign(milliseconds now) {
  if (!is_open_ || raft_.state == RAFT_LEADER) return;
  // At least as long ago as any randomized timeout: see `library_time`.
  raft_.election_timer_start = static_cast<raft_time>(now.count());
  tick(now);
}

/// The library's times are unsigned. Its clock runs ahead, so `campaign` never has to go below 0.
raft_time raft_door::library_time() const {
  return static_cast<raft_time>((now_ + 2 * settings_.election_timeout).count());
}

bool raft_door::leads() const { return is_open_ && !failure_ && leads_in(led_term_); }

bool raft_door::leads_in(std::uint64_t term) const {
  return raft_.state == RAFT_LEADER && raft_.current_term == term;
}

std::uint64_t raft_door::leader() {
  if (!is_open_) return 0;
  raft_id id = 0;
  const char* address = nullptr;
  raft_leader(&raft_, &id, &address);
  return id == settings_.id && !leads() ? 0 : id;
}

void raft_door::enter(const std::function<void()>& call) {
  if (is_open_ && !failure_) {
    call();
    while (!failure_ && work()) {
    }
    if (!failure_ && raft_.state == RAFT_UNAVAILABLE) fail(contradiction(raft_errmsg(&raft_)));
  }
  if (failure_) close();
  if (!is_open_)
    for (auto& one : std::exchange(commands_, {}))
      refuse(std::move(one.then));
  for (const auto& give : std::exchange(answers_, {}))
    give();
}

/// One step of what is left to do; false: there is nothing.
bool raft_door::work() {
  settle_requests();
  begin_to_lead();
  if (later_.empty()) return submit();
  const auto next = std::move(later_.front());
  later_.pop_front();
  next();
  return true;
}

/// Guard "barrier first": the library takes records of former terms for agreed as soon as a
/// majority has them (figure 8 of the Raft paper). So a leader first agrees on a record of its own
/// term, and takes no command before.
void raft_door::begin_to_lead() {
  if (raft_.state != RAFT_LEADER || first_record_.term == raft_.current_term) return;
  first_record_ = {raft_.current_term, raft_last_index(&raft_) + 1};
  if (raft_barrier(&raft_, &barrier_, nullptr) != 0)
    fail(make_error(errc::system_error, "the controller cannot become the leader"));
}

/// One command at a time: the library takes nothing for agreed before its whole log is.
bool raft_door::submit() {
  if (commands_.empty() || submitted_) return false;
  auto next = std::move(commands_.front());
  commands_.pop_front();
  if (!leads()) return refuse(std::move(next.then));
  raft_buffer text{raft_malloc(next.text.size() + 1), next.text.size()};
  std::memcpy(text.base, next.text.data(), next.text.size());
  const log_position position{raft_.current_term, raft_last_index(&raft_) + 1};
  if (raft_apply(&raft_, &apply_, &text, 1, nullptr) != 0) {
    raft_free(text.base);
    return refuse(std::move(next.then));
  }
  submitted_ = {position, std::move(next.then)};
  return true;
}

/// Runs after each call into the library. Version 0.22 calls the callbacks of requests only from
/// its own I/O backends, so requests have none: a leader never replaces a record of its own term.
void raft_door::settle_requests() {
  const auto is_applied = [this](const log_position& record) {
    return leads_in(record.term) && raft_last_applied(&raft_) >= record.index;
  };
  if (is_applied(first_record_)) led_term_ = first_record_.term;
  if (!submitted_) return;
  if (is_applied(submitted_->position))
    complete_command(agreement::reached);
  else if (!leads_in(submitted_->position.term))
    complete_command(agreement::unknown);
}

void raft_door::complete_command(agreement how) {
  auto text = how == agreement::reached ? result_ : std::string{};
  answers_.push_back(
    [then = std::move(submitted_->then), how, text = std::move(text)] { then(how, text); });
  submitted_.reset();
}

bool raft_door::refuse(answer then) {
  answers_.push_back([then = std::move(then)] { then(agreement::refused, {}); });
  return true;
}

void raft_door::fail(caf::error why) {
  if (!failure_) failure_ = std::move(why);
}

/// The library does not bear a disk that fails. It is told that all is well, and nothing that it
/// says afterwards leaves this controller.
int raft_door::must(const caf::expected<void>& written) {
  if (!written) fail(written.error());
  return 0;
}

void raft_door::end_silence(std::uint64_t term) {
  if (is_silent() && term >= disk_.memory().silent_until) must(disk_.save_silence(0));
}

bool raft_door::is_out_of_place(const raft_letter& letter) const {
  if (std::holds_alternative<candidacy_request>(letter)) return is_silent();
  const auto* wish = std::get_if<vote_request>(&letter);
  if (wish == nullptr) return false;
  // Guard "vote once": a leader that hands over would vote for its successor, though it has voted
  // in this term.
  const bool has_voted = !wish->is_trial && wish->term == raft_.current_term && raft_.voted_for != 0
                         && raft_.voted_for != wish->candidate;
  return is_silent() || has_voted;
}

/// Guard "stop on contradiction": version 0.22 would drop such a request, and report nothing.
bool raft_door::contradicts_committed(const append_request& request) const {
  if (request.term < raft_.current_term) return false;
  const auto differs = [this](std::uint64_t index, std::uint64_t term) {
    const auto own = disk_.memory().term_of(index);
    return index <= raft_.commit_index && own != 0 && own != term;
  };
  auto index = request.previous_index;
  if (differs(index, request.previous_term)) return true;
  for (const auto& one : request.records)
    if (differs(++index, one.term)) return true;
  return false;
}

// -- what the library calls: a disk, a network, a clock, and the table that commands change
// --------

void raft_door::wire_disk() {
  io_.version = 1;
  io_.impl = this;
  io_.init = [](raft_io*, raft_id, const char*) { return 0; };
  io_.load = &raft_door::load;
  io_.start = [](raft_io* io, unsigned, raft_io_tick_cb on_tick, raft_io_recv_cb on_letter) {
    of(io).tick_ = on_tick;
    of(io).receive_ = on_letter;
    return 0;
  };
  io_.bootstrap = [](raft_io*, const raft_configuration*) -> int { return RAFT_CANTBOOTSTRAP; };
  io_.recover = [](raft_io*, const raft_configuration*) -> int { return RAFT_INVALID; };
  io_.set_term = [](raft_io* io, raft_term term) {
    return of(io).must(of(io).disk_.save_vote(term, 0));
  };
  io_.set_vote = [](raft_io* io, raft_id candidate) {
    return of(io).must(of(io).disk_.save_vote(of(io).disk_.memory().term, candidate));
  };
  io_.truncate = [](raft_io* io, raft_index from) {
    auto& at = of(io); // version 0.22 calls this before every append
    return from < at.disk_.memory().end_index() ? at.must(at.disk_.cut(from)) : 0;
  };
  io_.send = &raft_door::send;
  io_.append = &raft_door::append;
  io_.snapshot_put = &raft_door::put_image;
  io_.snapshot_get = &raft_door::get_image;
  io_.time = [](raft_io* io) { return of(io).library_time(); };
  io_.random = [](raft_io* io, int min, int max) {
    return election_delay(of(io).settings_, min, max, of(io).ports_.random());
  };
  io_.close = [](raft_io* io, raft_io_close_cb then) {
    of(io).later_.push_back([=] { then(io); });
  };
}

int raft_door::load(raft_io* io, raft_term* term, raft_id* vote, raft_snapshot** snapshot,
                    raft_index* first, raft_entry** entries, std::size_t* count) {
  const auto& memory = of(io).disk_.memory();
  *term = memory.term;
  *vote = memory.vote;
  *snapshot = memory.image ? snapshot_of(*memory.image) : nullptr;
  *first = memory.first_index;
  *entries = entries_of(memory.records);
  *count = memory.records.size();
  return 0;
}

int raft_door::send(raft_io* io, raft_io_send* request, const raft_message* message,
                    raft_io_send_cb then) {
  auto& at = of(io);
  auto letter = letter_of(*message);
  if (auto* told = letter ? std::get_if<append_answer>(&*letter) : nullptr)
    // Guard "clamp match": a follower would answer with the end of its log, though the leader has
    // sent less of it, and may have other records there.
    if (told->rejected == 0) told->last_index = std::min(told->last_index, at.match_bound_);
  if (auto* all = letter ? std::get_if<install_request>(&*letter) : nullptr)
    // Guard "snapshot term": version 0.22 may send a new snapshot with the term of the former one.
    if (const auto term = at.disk_.memory().term_of(all->image.index)) all->image.term = term;
  const bool is_wish = letter && std::holds_alternative<vote_request>(*letter);
  const bool may_speak = !at.failure_ && !at.is_closing_ && !(is_wish && at.is_silent());
  if (letter && may_speak && message->server_id != 0)
    at.ports_.send(message->server_id, write_letter(*letter));
  if (then != nullptr) at.later_.push_back([=] { then(request, 0); });
  return 0;
}

int raft_door::append(raft_io* io, raft_io_append* request, const raft_entry* entries,
                      unsigned count, raft_io_append_cb then) {
  auto& at = of(io);
  at.must(at.disk_.append(records_of(entries, count)));
  if (count > 0) at.end_silence(entries[count - 1].term);
  at.later_.push_back([=] { then(request, 0); });
  return 0;
}

int raft_door::put_image(raft_io* io, unsigned trailing, raft_io_snapshot_put* request,
                         const raft_snapshot* snapshot, raft_io_snapshot_put_cb then) {
  auto& at = of(io);
  // 0: the leader has sent it, and the log here gives way to it as a whole.
  std::optional<std::uint64_t> keep_from;
  if (trailing > 0)
    keep_from = snapshot->index > trailing ? snapshot->index - trailing + 1 : std::uint64_t{1};
  at.must(at.disk_.save_image(image_of(*snapshot), keep_from));
  at.end_silence(snapshot->term);
  request->cb = then;
#ifdef RAFT_VERSION_NUMBER
  // A library that is closing frees the snapshot only if the write is reported as canceled.
  at.later_.push_back([&at, request, then] { then(request, at.is_closing_ ? RAFT_CANCELED : 0); });
#else
  at.later_.push_back([&at, request, then, orphan = trailing == 0 ? snapshot->bufs : nullptr] {
    then(request, 0);
    if (at.is_closing_ && orphan != nullptr) raft_free(orphan); // the library forgets it then
  });
#endif
  return 0;
}

int raft_door::get_image(raft_io* io, raft_io_snapshot_get* request, raft_io_snapshot_get_cb then) {
  auto* const image = snapshot_of(*of(io).disk_.memory().image);
  of(io).later_.push_back([=] { then(request, image, 0); });
  return 0;
}

void raft_door::wire_table() {
  table_.version = 1;
  table_.data = this;
  table_.apply = [](raft_fsm* table, const raft_buffer* command, void** result) {
    auto& at = of(table);
    at.result_ = at.ports_.apply({static_cast<const char*>(command->base), command->len});
    *result = &at.result_;
    return 0;
  };
  table_.snapshot = [](raft_fsm* table, raft_buffer** buffers, unsigned* count) {
    const auto image = of(table).ports_.image();
    *buffers = static_cast<raft_buffer*>(raft_malloc(sizeof(raft_buffer)));
    **buffers = {raft_malloc(image.size() + 1), image.size()};
    std::memcpy((*buffers)->base, image.data(), image.size());
    *count = 1;
    return 0;
  };
  table_.restore = [](raft_fsm* table, raft_buffer* image) -> int {
    if (!of(table).ports_.restore({static_cast<const char*>(image->base), image->len}))
      return RAFT_CORRUPT;
    raft_free(image->base);
    return 0;
  };
}

} // namespace cafmq
