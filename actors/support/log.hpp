#pragma once

#include <cstdint>
#include <functional>
#include <sstream>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {
struct message_queue;
}

namespace cafmq::log {

enum class level { debug, info, warn, error };

/// Names what has happened, for machines and for docs/events.md, which explains each. It never
/// changes, and it is always a literal, so that test/tidy finds them all.
class event_id {
public:
  consteval event_id(const char* text) : text_(text) {
    for (const char c : text_)
      if ((c < 'a' || c > 'z') && c != '-')
        throw "an event id has only lowercase letters and dashes";
  }
  constexpr std::string_view text() const { return text_; }

private:
  std::string_view text_;
};

/// What somebody may search the log for: `topic` is `orders`.
struct fact {
  std::string_view name; ///< a literal
  std::variant<std::string, std::int64_t> value;

  bool operator==(const fact&) const = default;
};

struct line {
  level severity = level::info;
  std::string_view event; ///< an `event_id`
  std::string sentence;   ///< for people
  std::vector<fact> facts{};
};

/// Where log lines go. Set once by runtime/ before any actor runs; until then lines are dropped.
using sink = std::function<void(const line&)>;
void set_sink(sink target);
void write(const line& what);

/// A part of a sentence that is also a fact: `as{"address", address}`.
template <class T>
struct as {
  std::string_view name;
  const T& value;
};
template <class T>
as(std::string_view, const T&) -> as<T>;

/// `message ID`, with its trace where it has one.
struct one_message {
  std::string_view id;
  std::string_view trace_id; ///< as `received_message::trace_id`
};

/// Facts of a line that its sentence does not mention.
struct unsaid {
  std::vector<fact> facts;
};

namespace detail {

constexpr std::string_view name_of(const topic_name*) { return "topic"; }
constexpr std::string_view name_of(const group_name*) { return "group"; }
constexpr std::string_view name_of(const broker_name*) { return "broker"; }
constexpr std::string_view name_of(const client_id*) { return "client"; }
constexpr std::string_view name_of(const queue_id*) { return "queue"; }
constexpr std::string_view name_of(const queue_offset*) { return "offset"; }
constexpr std::string_view name_of(const log_position*) { return "position"; }

/// Joins the parts of a sentence, and keeps the facts among them.
class line_writer {
public:
  template <class T>
  void add(const T& part) {
    text_ << part;
  }
  template <class Tag, class T>
  void add(const named_type<Tag, T>& part) {
    add(as{name_of(&part), part.value});
  }
  template <class T>
  void add(const as<T>& part) {
    text_ << part.value;
    if constexpr (std::is_integral_v<T>)
      facts_.push_back({part.name, static_cast<std::int64_t>(part.value)});
    else
      facts_.push_back({part.name, std::string{part.value}});
  }
  void add(const message_queue& part);
  void add(const one_message& part);
  void add(const unsaid& part) {
    facts_.insert(facts_.end(), part.facts.begin(), part.facts.end());
  }

  std::string take_text() { return std::move(text_).str(); }
  std::vector<fact> take_facts() { return std::move(facts_); }

private:
  std::ostringstream text_;
  std::vector<fact> facts_;
};

} // namespace detail

/// The parts make the sentence. Those with a type of their own, such as `topic_name`, are facts,
/// too.
template <class... Parts>
line line_of(level severity, event_id event, const Parts&... parts) {
  detail::line_writer writer;
  (writer.add(parts), ...);
  return {severity, event.text(), writer.take_text(), writer.take_facts()};
}

/// Adds facts to a line that its sentence does not mention: `about(topic, as{"address", address})`.
template <class... Parts>
unsaid about(const Parts&... parts) {
  detail::line_writer writer;
  (writer.add(parts), ...);
  return {writer.take_facts()};
}

template <class... Parts>
void debug(event_id event, const Parts&... parts) {
  write(line_of(level::debug, event, parts...));
}
template <class... Parts>
void info(event_id event, const Parts&... parts) {
  write(line_of(level::info, event, parts...));
}
template <class... Parts>
void warn(event_id event, const Parts&... parts) {
  write(line_of(level::warn, event, parts...));
}
template <class... Parts>
void error(event_id event, const Parts&... parts) {
  write(line_of(level::error, event, parts...));
}

} // namespace cafmq::log
