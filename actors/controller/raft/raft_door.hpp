#pragma once

#include <caf/error.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "actors/controller/raft/raft_disk.hpp"
#include "actors/controller/raft/raft_library.hpp"
#include "actors/controller/raft/raft_node.hpp"

namespace cafmq {

/// The only way into libraft, for `raft_node`. What the library wants called back is called after
/// it has returned, but before anything else happens; and the disk has everything when it returns.
/// So the library never sees a half-done write, which version 0.15 does not bear.
///
/// Versions 0.15 and 0.22 need some guards, too; look for "Guard" in the .cpp file.
class raft_door {
public:
  using milliseconds = std::chrono::milliseconds;
  using answer = raft_node::answer;

  raft_door(const raft_settings& settings, raft_disk& disk, const raft_ports& ports);
  ~raft_door();
  raft_door(const raft_door&) = delete;
  raft_door& operator=(const raft_door&) = delete;

  /// Pre: the disk has the first record.
  void open(milliseconds now);
  void tick(milliseconds now);
  void receive(std::uint64_t from, const raft_letter& letter, milliseconds now);
  void propose(std::string command, answer then);
  void resign(std::uint64_t successor);
  void campaign(milliseconds now);

  bool leads() const;
  std::uint64_t leader();
  const caf::error& failure() const { return failure_; }

private:
  struct waiting_command {
    std::string text;
    answer then;
  };
  /// A record that this controller has appended as the leader.
  struct log_position {
    std::uint64_t term = 0;
    std::uint64_t index = 0;
  };
  struct submitted_command {
    log_position position;
    answer then;
  };

  static raft_door& of(const raft_io* io) { return *static_cast<raft_door*>(io->impl); }
  static raft_door& of(const raft_fsm* table) { return *static_cast<raft_door*>(table->data); }

  void enter(const std::function<void()>& call);
  bool work();
  void begin_to_lead();
  bool submit();
  bool leads_in(std::uint64_t term) const;
  void settle_requests();
  void complete_command(agreement how);
  bool refuse(answer then);
  void close();
  void fail(caf::error why);
  int must(const caf::expected<void>& written);

  bool is_silent() const { return disk_.memory().silent_until > 0; }
  void end_silence(std::uint64_t term);
  bool is_out_of_place(const raft_letter& letter) const;
  bool contradicts_committed(const append_request& request) const;
  raft_time library_time() const;

  // What the library calls.
  void wire_disk();
  void wire_table();
  static int load(raft_io* io, raft_term* term, raft_id* vote, raft_snapshot** snapshot,
                  raft_index* first, raft_entry** entries, std::size_t* count);
  static int send(raft_io* io, raft_io_send* request, const raft_message* message,
                  raft_io_send_cb then);
  static int append(raft_io* io, raft_io_append* request, const raft_entry* entries, unsigned count,
                    raft_io_append_cb then);
  static int put_image(raft_io* io, unsigned trailing, raft_io_snapshot_put* request,
                       const raft_snapshot* snapshot, raft_io_snapshot_put_cb then);
  static int get_image(raft_io* io, raft_io_snapshot_get* request, raft_io_snapshot_get_cb then);

  raft_settings settings_;
  raft_disk& disk_;
  const raft_ports& ports_;
  milliseconds now_{0};
  caf::error failure_;

  raft_io io_{};
  raft_fsm table_{};
  raft_tracer tracer_{};
  struct raft raft_ {};
  // The library refers to a request until it is applied, or leadership is lost.
  struct raft_transfer transfer_ {};
  struct raft_barrier barrier_ {};
  struct raft_apply apply_ {};
  raft_io_tick_cb tick_ = nullptr;
  raft_io_recv_cb receive_ = nullptr;
  bool is_open_ = false;
  bool is_closing_ = false;

  std::deque<std::function<void()>> later_;   ///< what the library wants called back
  std::deque<std::function<void()>> answers_; ///< for those who asked
  std::deque<waiting_command> commands_;
  std::optional<submitted_command> submitted_;
  log_position first_record_;  ///< the barrier with which it last began to lead
  std::uint64_t led_term_ = 0; ///< in which it leads, and has everything that was agreed on
  std::uint64_t match_bound_ = 0;
  std::string result_; ///< of the last command
};

} // namespace cafmq
