#include "actors/support/log.hpp"

#include <utility>

#include "actors/support/log_redirection.hpp"
#include "messages/message.hpp"

namespace cafmq::log {

namespace {

sink& of_process() {
  static sink target;
  return target;
}

std::shared_ptr<const sink>& of_thread() {
  thread_local std::shared_ptr<const sink> target;
  return target;
}

} // namespace

void set_sink(sink target) { of_process() = std::move(target); }

void write(const line& what) {
  const auto& target = of_thread() ? *of_thread() : of_process();
  if (target) target(what);
}

void detail::line_writer::add(const message_queue& part) {
  add("queue ");
  add(part.id);
  add(" of topic ");
  add(part.topic);
  add(" on broker ");
  add(part.broker);
}

redirection::redirection(std::shared_ptr<const sink> target) : outer_(of_thread()) {
  if (target) of_thread() = std::move(target);
}

redirection::~redirection() { of_thread() = std::move(outer_); }

void detail::line_writer::add(const one_message& part) {
  add("message ");
  add(as{"messageId", part.id});
  if (part.trace_id.empty()) return;
  add(" of trace ");
  add(as{"traceId", part.trace_id});
}

} // namespace cafmq::log
