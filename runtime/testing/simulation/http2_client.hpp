#pragma once

#include <algorithm>
#include <map>
#include <nghttp2/nghttp2.h>
#include <optional>
#include <string>
#include <vector>

#include "messages/codec/big_endian.hpp"

namespace cafmq::simulation {

/// A message with gRPC's prefix.
inline std::string framed(const std::string& message, char flag = 0) {
  std::string prefix(5, flag);
  store_big_endian(reinterpret_cast<std::uint8_t*>(prefix.data()) + 1,
                   static_cast<std::uint32_t>(message.size()));
  return prefix + message;
}

/// The client's side of an HTTP/2 connection, on memory.
class http2_client {
public:
  using header_map = std::map<std::string, std::string>; ///< pseudo-headers sort first

  struct call {
    std::string request;
    bool stays_open = false;
    header_map headers{}; ///< of the response, with its trailers
    std::string received{};
    bool is_closed = false;

    std::vector<std::string> messages() const {
      std::vector<std::string> result;
      for (std::size_t at = 0; at + 5 <= received.size(); at += 5 + result.back().size()) {
        const auto* length = reinterpret_cast<const std::uint8_t*>(received.data()) + at + 1;
        result.push_back(received.substr(at + 5, load_big_endian<std::uint32_t>(length)));
      }
      return result;
    }
    /// -1: there is none yet.
    int status() const {
      return headers.contains("grpc-status") ? std::stoi(headers.at("grpc-status")) : -1;
    }
  };

  /// One that does not read never opens its windows.
  explicit http2_client(bool reads = true) {
    nghttp2_session_callbacks* table = nullptr;
    nghttp2_session_callbacks_new(&table);
    nghttp2_session_callbacks_set_on_header_callback(table, take_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(table, take_chunk);
    nghttp2_session_callbacks_set_on_stream_close_callback(table, close_stream);
    nghttp2_option* options = nullptr;
    nghttp2_option_new(&options);
    nghttp2_option_set_no_auto_window_update(options, reads ? 0 : 1);
    nghttp2_session_client_new2(&session_, table, this, options);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(table);
    nghttp2_submit_settings(session_, 0, nullptr, 0);
  }
  ~http2_client() { nghttp2_session_del(session_); }
  http2_client(const http2_client&) = delete;

  std::int32_t start(const std::string& method, std::string bytes, header_map headers = {},
                     bool stays_open = false) {
    headers.merge(header_map{{":method", "POST"},
                             {":scheme", "http"},
                             {":authority", "proxy"},
                             {":path", "/apache.rocketmq.v2.MessagingService/" + method},
                             {"content-type", "application/grpc"},
                             {"x-mq-client-id", "host@1"}});
    std::vector<nghttp2_nv> list;
    list.reserve(headers.size());
    for (auto& [name, value] : headers)
      list.push_back({reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
                      reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(), 0});
    const nghttp2_data_provider source{{}, read_request};
    const auto id =
      nghttp2_submit_request(session_, nullptr, list.data(), list.size(), &source, nullptr);
    calls[id] = {std::move(bytes), stays_open};
    return id;
  }

  /// False after a GOAWAY.
  bool takes_calls() const { return nghttp2_session_check_request_allowed(session_) != 0; }

  void end_input(std::int32_t id) {
    calls.at(id).stays_open = false;
    nghttp2_session_resume_data(session_, id);
  }
  void cancel(std::int32_t id) { nghttp2_submit_rst_stream(session_, 0, id, NGHTTP2_CANCEL); }

  std::string take_output() {
    std::string result;
    const std::uint8_t* bytes = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &bytes)) > 0;)
      result.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    return result;
  }
  void receive(const std::vector<char>& bytes) {
    nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                             bytes.size());
  }

  std::map<std::int32_t, call> calls;

private:
  static call& call_of(void* self, std::int32_t id) {
    return static_cast<http2_client*>(self)->calls[id];
  }
  static int take_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                         std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                         std::uint8_t, void* self) {
    call_of(self, frame->hd.stream_id).headers[{name, name + name_size}] = {value,
                                                                            value + value_size};
    return 0;
  }
  static int take_chunk(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* bytes,
                        std::size_t size, void* self) {
    call_of(self, id).received.append(reinterpret_cast<const char*>(bytes), size);
    return 0;
  }
  static int close_stream(nghttp2_session*, std::int32_t id, std::uint32_t, void* self) {
    call_of(self, id).is_closed = true;
    return 0;
  }
  static ssize_t read_request(nghttp2_session*, std::int32_t id, std::uint8_t* to, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source*, void* self) {
    auto& one = call_of(self, id);
    auto& sent = static_cast<http2_client*>(self)->sent_[id];
    const auto size = one.request.copy(reinterpret_cast<char*>(to), room, sent);
    sent += size;
    if (sent == one.request.size() && !one.stays_open) *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (size == 0 && one.stays_open) return NGHTTP2_ERR_DEFERRED;
    return static_cast<ssize_t>(size);
  }

  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, std::size_t> sent_;
};

} // namespace cafmq::simulation
