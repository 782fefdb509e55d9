#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/codec/record.hpp"
#include "messages/send_receipt.hpp"

// What the log says about sends that may be repeated (decision 0050).

namespace cafmq {

/// Notes of repeats, referrals, and the keys that a drain has moved here. Only brokers write to it.
inline constexpr std::string_view repeats_topic = "rmq_sys_repeats";

/// For how long a broker recognizes a retry that does not say that it is one.
inline constexpr std::chrono::minutes retry_window{2};

/// Says that later sends must be compared with a record. It is in the system flag, where it changes
/// no size, and which other brokers and all clients read only by masks:
///
///   bit 30       another attempt of the same send may come
///   bit 29       the record holds its deduplication key
///   bits 16-28   with bit 29 the window, rounded up: 11 bits of seconds, and 2 bits that each
///                multiply them by 32. Without it, the `sender_code`
struct repeat_mark {
  bool expects_retry = false;
  std::chrono::seconds window{0}; ///< 0: it holds no key
  std::int32_t sender_code = 0;   ///< 0: unknown
};
std::int32_t flag_bits_of(const repeat_mark& mark);
repeat_mark mark_of(const record_view& record);

/// Tells apart clients whose ids can be equal, such as forked processes. Never 0.
std::int32_t sender_code_of(std::string_view client);

/// The topic that a message was sent to, also while it waits in another one.
std::string_view sent_topic_of(const record_view& record);

/// The receipt that a stored message has got. For a moved key, that of the drained broker.
stored_message first_copy_of(const record_view& record);

/// Whether the bodies are equal when they are unpacked. `stored` may be a moved key.
bool has_same_body(const record_view& stored, const record_view& sent);

/// The `recall_name` of the timer that a record recalls, and until when it does. nullopt: the
/// record is not a recall, nor one that a drain has moved.
struct timer_recall {
  std::string_view name;
  wall_time_ms due = 0;
};
std::optional<timer_recall> recall_by(const record_view& record);

/// For how long a record holds its key, counted from the store time of `first_copy_of`.
std::chrono::seconds held_window_of(const record_view& record);

/// What the target of a drain needs of a record with a key or a recall, as a draft for
/// `repeats_topic`. It has a digest in place of the body. Nothing is appended for other records,
/// and for keys that have expired by `now`. Returns whether a draft was appended.
bool append_moved_key(std::vector<std::uint8_t>& out, const record_view& record,
                      const broker_name& broker, wall_time_ms now);

/// A referral lasts this much longer than the window, because its key is stored after it.
inline constexpr std::chrono::seconds referral_margin{60};
/// It has only the start of a longer key, so it stands for all keys that begin like that.
inline constexpr std::size_t referred_key_bytes_max = 16'384;

/// A draft for `repeats_topic`, which says that `broker` may store the key of `sent`. With a window
/// of 0 it is not indexed.
void append_referral(std::vector<std::uint8_t>& out, const record_view& sent,
                     const broker_name& broker, std::chrono::seconds window);
/// Empty: the record is not a referral.
std::string_view referred_broker_of(const record_view& record);

/// A send that was not stored again. A search in `repeats_topic` finds its note by either id.
struct repeat_note {
  topic_name topic;
  repeat_kind kind = repeat_kind::none;
  std::string id;       ///< of the repeat
  std::string first_id; ///< of the message that is stored
  std::string key;      ///< the property; empty: the message has none
};
/// The draft has the born time and the born host of `sent`.
void append_repeat_note(std::vector<std::uint8_t>& out, const record_view& sent,
                        const stored_message& first);
/// nullopt: it is another record.
std::optional<repeat_note> read_repeat_note(const record_view& record);

} // namespace cafmq
