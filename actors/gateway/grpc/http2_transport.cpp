#include "actors/gateway/grpc/http2_transport.hpp"

#include <algorithm>
#include <array>
#include <dlfcn.h>
#include <new>
#include <nghttp2/nghttp2.h>
#include <utility>

#include "messages/append_bytes.hpp"
#include "messages/codec/big_endian.hpp"

namespace cafmq::gateway::grpc {

namespace {

/// These fit into the window that each stream starts with, of which nghttp2 may hold back half.
constexpr std::size_t short_message_bytes = 32'000;
constexpr std::int32_t connection_window_bytes = 8 * 1024 * 1024;
constexpr std::size_t header_overhead_bytes = 32; // RFC 9113, section 6.5.2
constexpr std::size_t stream_overhead_bytes = 1'024;
constexpr std::uint64_t reset_frames_per_second_max = 100'000;

/// In nghttp2 1.67 and 1.68, each frame with the body of a refused call counts as a glitch.
void raise_glitch_limit(nghttp2_option* options) {
#if NGHTTP2_VERSION_NUM >= 0x014300
  nghttp2_option_set_glitch_rate_limit(options, reset_frames_per_second_max,
                                       reset_frames_per_second_max);
#else
  // The library may be newer than its header. A weak symbol would not do: mold binds it to null.
  using setter = void (*)(nghttp2_option*, std::uint64_t, std::uint64_t);
  static const auto set_limit =
    reinterpret_cast<setter>(::dlsym(RTLD_DEFAULT, "nghttp2_option_set_glitch_rate_limit"));
  if (set_limit != nullptr)
    set_limit(options, reset_frames_per_second_max, reset_frames_per_second_max);
#endif
}
constexpr std::size_t reason_bytes_max = 1'024;

nghttp2_nv header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

/// Of string literals, which nghttp2 need not copy.
nghttp2_nv constant_header(std::string_view name, std::string_view value) {
  auto result = header(name, value);
  result.flags = NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE;
  return result;
}

std::string_view text_of(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

std::string percent_encoded(std::string_view text) {
  std::string result;
  for (const char one_char : text.substr(0, reason_bytes_max))
    if (one_char >= ' ' && one_char <= '~' && one_char != '%')
      result += one_char;
    else
      result += "%" + hex_digits({&one_char, 1});
  return result;
}

std::size_t length_in(const std::string& prefix) {
  return load_big_endian<std::uint32_t>(reinterpret_cast<const std::uint8_t*>(prefix.data()) + 1);
}

bool ends_stream(const nghttp2_frame& frame) {
  return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA)
         && (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

bool opens_stream(const nghttp2_frame& frame) {
  return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
}

} // namespace

struct http2_transport::callbacks {
  static http2_transport& of(void* self) { return *static_cast<http2_transport*>(self); }

  /// While calls are refused, a call gets its state only after its path has passed.
  static stream& begin_call(void* self, stream_id id) {
    auto& streams = of(self).streams_;
    if (!streams.empty() && streams.rbegin()->first == id) return streams.rbegin()->second;
    return streams.try_emplace(streams.end(), id)->second;
  }

  static int begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    if (opens_stream(*frame) && of(self).refused_path_.empty())
      begin_call(self, frame->hd.stream_id);
    return 0;
  }

  static int take_header(nghttp2_session* session, const nghttp2_frame* frame,
                         const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                         std::size_t value_size, std::uint8_t, void* self) {
    if (!opens_stream(*frame)) return 0;
    const auto id = frame->hd.stream_id;
    const auto key = text_of(name, name_size), text = text_of(value, value_size);
    if (const auto refused = of(self).refused_path_; !refused.empty() && key.starts_with(':')) {
      if (key != ":path") return 0; // the other pseudo-headers are not kept
      if (text == refused) {
        if (auto* begun = of(self).find_open(id)) begun->is_finished = true;
        nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_ENHANCE_YOUR_CALM);
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE; // nghttp2 discards the rest of the call
      }
    }
    auto& call = begin_call(self, id);
    if (call.is_finished) return 0;
    call.header_bytes += name_size + value_size + header_overhead_bytes;
    if (call.header_bytes <= header_bytes_max) call.headers->set(key, text);
    if (key == "x-mq-language") of(self).sender_.language = text.substr(0, software_bytes_max);
    if (key == "x-mq-client-version") of(self).sender_.version = text.substr(0, software_bytes_max);
    of(self).count_received(call);
    return 0;
  }

  static int take_frame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    auto& transport = of(self);
    const auto id = frame->hd.stream_id;
    if (opens_stream(*frame)) begin_call(self, id);
    const auto* call = transport.find_open(id);
    if (call != nullptr && opens_stream(*frame)) transport.check_headers(id, *call);
    if (call == nullptr || call->is_finished || !ends_stream(*frame)) return 0;
    if (call->prefix.empty())
      transport.events_.push_back({id, call->headers, true});
    else
      transport.finish(id, call_status::internal, "the request ends in the middle of a message");
    return 0;
  }

  static int take_chunk(nghttp2_session* session, std::uint8_t, stream_id id,
                        const std::uint8_t* bytes, std::size_t size, void* self) {
    nghttp2_session_consume_connection(session, size);
    of(self).take_data(id, text_of(bytes, size));
    return 0;
  }

  static int close_stream(nghttp2_session*, stream_id id, std::uint32_t, void* self) {
    of(self).close(id);
    return 0;
  }

  static int frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* self) {
    const auto id = frame->hd.stream_id;
    // The rest of a request that has its response is not wanted (RFC 9113, section 8.1).
    if (ends_stream(*frame) && nghttp2_session_get_stream_remote_close(session, id) == 0)
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
    if (frame->hd.type == NGHTTP2_GOAWAY && frame->goaway.error_code != NGHTTP2_NO_ERROR
        && of(self).problem_.empty())
      of(self).problem_ =
        std::string{"it violates HTTP/2: "} + nghttp2_http2_strerror(frame->goaway.error_code);
    return 0;
  }

  static ssize_t read_output(nghttp2_session* session, stream_id id, std::uint8_t* to,
                             std::size_t room, std::uint32_t* flags, nghttp2_data_source*,
                             void* self) {
    const auto found = of(self).streams_.find(id);
    if (found == of(self).streams_.end()) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    auto& call = found->second;
    const auto size = call.output.copy(reinterpret_cast<char*>(to), room, call.sent_bytes);
    call.sent_bytes += size;
    of(self).unsent_bytes_ -= size;
    if (2 * call.sent_bytes >= call.output.size()) // a stream may never be drained
      call.output = call.output.substr(std::exchange(call.sent_bytes, 0));
    if (!call.output.empty()) return static_cast<ssize_t>(size);
    if (!call.is_finished && size == 0) return NGHTTP2_ERR_DEFERRED;
    if (!call.is_finished) return static_cast<ssize_t>(size);
    *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    const auto status = std::to_string(static_cast<int>(call.status));
    const std::array trailers{call.status == call_status::ok ? constant_header("grpc-status", "0")
                                                             : header("grpc-status", status),
                              header("grpc-message", call.reason)};
    nghttp2_submit_trailer(session, id, trailers.data(), call.reason.empty() ? 1 : 2);
    return static_cast<ssize_t>(size);
  }
};

http2_transport::http2_transport() {
  nghttp2_session_callbacks* table = nullptr;
  nghttp2_option* options = nullptr;
  if (nghttp2_session_callbacks_new(&table) == 0 && nghttp2_option_new(&options) == 0) {
    nghttp2_session_callbacks_set_on_begin_headers_callback(table, callbacks::begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(table, callbacks::take_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(table, callbacks::take_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(table, callbacks::take_chunk);
    nghttp2_session_callbacks_set_on_stream_close_callback(table, callbacks::close_stream);
    nghttp2_session_callbacks_set_on_frame_send_callback(table, callbacks::frame_sent);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    // The default also counts expired and finished calls, and allows only 33 a second.
    nghttp2_option_set_stream_reset_rate_limit(options, reset_frames_per_second_max,
                                               reset_frames_per_second_max);
    raise_glitch_limit(options);
    nghttp2_session_server_new2(&session_, table, this, options);
  }
  nghttp2_option_del(options);
  nghttp2_session_callbacks_del(table);
  if (session_ == nullptr) throw std::bad_alloc{};
  const std::array<nghttp2_settings_entry, 2> settings{
    {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, streams_max},
     {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, header_bytes_max}}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, connection_window_bytes);
}

http2_transport::~http2_transport() { nghttp2_session_del(session_); }

// -- input ----------------------------------------------------------------------------------------

std::vector<call_event> http2_transport::receive(std::string_view bytes, time_point now,
                                                 std::string_view refused_path) {
  if (!problem_.empty()) return {};
  refused_path_ = refused_path;
  if (now - period_start_ >= reset_period) {
    period_start_ = now;
    resets_ = expired_sends_ = 0;
  }
  const auto read = nghttp2_session_mem_recv(
    session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  if (read < 0)
    give_up(std::string{"it violates HTTP/2: "} + nghttp2_strerror(static_cast<int>(read)));
  else if (resets_ > resets_max)
    give_up("it cancelled more than " + std::to_string(resets_max) + " calls in "
            + std::to_string(reset_period.count()) + " s");
  if (!refused_path.empty()) serialize(); // frees the refused calls while they are in the CPU cache
  if (!problem_.empty()) events_.clear();
  return std::exchange(events_, {});
}

http2_transport::stream* http2_transport::find_open(stream_id id) {
  if (streams_.empty()) return nullptr;
  const auto newest = std::prev(streams_.end());
  if (id > newest->first) return nullptr;
  const auto found = newest->first == id ? newest : streams_.find(id);
  return found == streams_.end() || found->second.is_finished ? nullptr : &found->second;
}

bool http2_transport::is_open(stream_id id) const {
  const auto found = streams_.find(id);
  return problem_.empty() && found != streams_.end() && !found->second.is_finished;
}

void http2_transport::check_headers(stream_id id, const stream& call) {
  if (call.header_bytes > header_bytes_max)
    finish(id, call_status::resource_exhausted,
           "the headers take " + std::to_string(call.header_bytes) + " bytes; the limit is "
             + std::to_string(header_bytes_max));
  else if (!call.headers->is_grpc)
    finish(id, call_status::invalid_argument, "the content type must be application/grpc");
}

void http2_transport::take_data(stream_id id, std::string_view bytes) {
  auto* call = find_open(id);
  if (call == nullptr) return;
  const auto fill = [&](std::string& part, std::size_t size) {
    const auto taken = bytes.substr(0, size - part.size());
    part += taken;
    bytes.remove_prefix(taken.size());
    return part.size() == size;
  };
  while (!bytes.empty()) {
    if (call->prefix.size() < message_prefix_bytes
        && (!fill(call->prefix, message_prefix_bytes) || !begin_message(id, *call)))
      return;
    if (fill(call->message, length_in(call->prefix))) end_message(id, *call);
    count_received(*call);
  }
}

void http2_transport::count_received(stream& call) {
  const auto bytes =
    stream_overhead_bytes + std::min(call.header_bytes, header_bytes_max) + call.message.size();
  received_bytes_ += bytes - std::exchange(call.received_bytes, bytes);
}

bool http2_transport::begin_message(stream_id id, const stream& call) {
  const auto length = length_in(call.prefix);
  if (call.prefix.front() != 0) {
    finish(id, call_status::unimplemented, "gRPC's compression is not supported; turn it off");
  } else if (length > message_bytes_max) {
    finish(id, call_status::resource_exhausted,
           "the request takes " + std::to_string(length) + " bytes; the limit is "
             + std::to_string(message_bytes_max));
  } else if (length > short_message_bytes) {
    long_messages_.push_back(id);
    admit_long_messages();
  }
  return !call.is_finished;
}

void http2_transport::end_message(stream_id id, stream& call) {
  const auto size = message_prefix_bytes + call.message.size();
  if (call.admitted_bytes == 0) nghttp2_session_consume_stream(session_, id, size);
  if (call.message.size() > short_message_bytes) std::erase(long_messages_, id);
  arriving_bytes_ -= std::exchange(call.admitted_bytes, 0);
  call.prefix.clear();
  events_.push_back({id, call.headers, false, std::exchange(call.message, {})});
  admit_long_messages();
}

/// A client interleaves its messages. Each gets a window for all of its bytes or for none, so that
/// those that have begun can end.
void http2_transport::admit_long_messages() {
  for (; !long_messages_.empty(); long_messages_.pop_front()) {
    auto* call = find_open(long_messages_.front());
    if (call == nullptr) continue;
    const auto size = message_prefix_bytes + length_in(call->prefix);
    if (arriving_bytes_ + size > arriving_bytes_max) return;
    arriving_bytes_ += call->admitted_bytes = size;
    nghttp2_submit_window_update(session_, NGHTTP2_FLAG_NONE, long_messages_.front(),
                                 static_cast<std::int32_t>(size));
  }
}

void http2_transport::count_reset(const call_headers& headers) {
  if (headers.timeout && headers.path.ends_with("/SendMessage"))
    ++expired_sends_;
  else if (!headers.timeout || !headers.path.ends_with("/AckMessage"))
    ++resets_;
}

void http2_transport::close(stream_id id) {
  const auto found = streams_.extract(id);
  if (found.empty()) return;
  const auto& call = found.mapped();
  if (!call.is_finished) count_reset(*call.headers);
  if (!call.is_finished || !call.output.empty()) cancelled_.push_back(id);
  received_bytes_ -= call.received_bytes;
  unsent_bytes_ -= call.output.size() - call.sent_bytes;
  arriving_bytes_ -= call.admitted_bytes;
  std::erase(long_messages_, id);
  admit_long_messages();
}

void http2_transport::abandon() {
  problem_ = "its connection is closed";
  long_messages_.clear();
  while (!streams_.empty())
    close(streams_.begin()->first);
}

// -- output ---------------------------------------------------------------------------------------

void http2_transport::respond(stream_id id, stream& call) {
  if (std::exchange(call.has_response, true)) {
    nghttp2_session_resume_data(session_, id);
    return;
  }
  const auto status = std::to_string(static_cast<int>(call.status));
  const std::array headers{constant_header(":status", call.headers->is_grpc ? "200" : "415"),
                           constant_header("content-type", "application/grpc"),
                           header("grpc-status", status), header("grpc-message", call.reason)};
  const nghttp2_data_provider source{{}, callbacks::read_output};
  if (call.is_finished) // without a message, the trailers are part of the headers
    nghttp2_submit_response(session_, id, headers.data(), call.reason.empty() ? 3 : 4, nullptr);
  else
    nghttp2_submit_response(session_, id, headers.data(), 2, &source);
}

std::vector<stream_id> http2_transport::open_streams() const {
  std::vector<stream_id> result;
  for (const auto& known : streams_)
    if (is_open(known.first)) result.push_back(known.first);
  return result;
}

std::uint8_t* http2_transport::add_message(stream_id id, std::size_t size) {
  auto* call = find_open(id);
  if (call == nullptr || !problem_.empty()) return nullptr;
  if (unsent_bytes_ + size > unsent_bytes_max) {
    give_up("it is not reading: " + std::to_string(unsent_bytes_) + " bytes are waiting for it");
    return nullptr;
  }
  const auto start = call->output.size();
  call->output.resize(start + message_prefix_bytes + size);
  unsent_bytes_ += message_prefix_bytes + size;
  auto* prefix = reinterpret_cast<std::uint8_t*>(call->output.data() + start);
  store_big_endian(prefix + 1, static_cast<std::uint32_t>(size));
  respond(id, *call);
  return prefix + message_prefix_bytes;
}

void http2_transport::finish(stream_id id, call_status status, std::string_view reason) {
  auto* call = find_open(id);
  if (call == nullptr) return;
  call->is_finished = true;
  call->status = status;
  call->reason = percent_encoded(reason);
  respond(id, *call);
}

void http2_transport::stop_accepting() {
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR,
                        nullptr, 0);
}

void http2_transport::give_up(std::string problem) {
  problem_ = std::move(problem);
  nghttp2_session_terminate_session(session_, NGHTTP2_ENHANCE_YOUR_CALM);
}

std::vector<char> http2_transport::take_output() {
  serialize();
  return std::exchange(serialized_, {});
}

void http2_transport::serialize() {
  constexpr std::size_t usual_output_bytes = std::size_t{32} * 1024, usual_frames_bytes = 512;
  for (;;) {
    const std::uint8_t* bytes = nullptr;
    const auto size = nghttp2_session_mem_send(session_, &bytes);
    if (size < 0 && problem_.empty()) problem_ = nghttp2_strerror(static_cast<int>(size));
    if (size <= 0) return;
    const auto text = text_of(bytes, static_cast<std::size_t>(size));
    if (serialized_.empty())
      serialized_.reserve(text.size() + std::min(unsent_bytes_, usual_output_bytes)
                          + usual_frames_bytes);
    append_bytes(serialized_, text);
  }
}

bool http2_transport::is_over() const {
  return !problem_.empty()
         || (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0);
}

} // namespace cafmq::gateway::grpc
