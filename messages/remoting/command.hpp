#pragma once

#include <caf/actor_control_block.hpp>
#include <caf/expected.hpp>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/errors.hpp"
#include "messages/remoting/codes.hpp"

namespace cafmq::remoting {

enum class header_format : std::uint8_t { json = 0, binary = 1 };

/// Bits of `command::flag`.
inline constexpr std::int32_t answer_flag = 1;
inline constexpr std::int32_t oneway_flag = 2;

/// Codes of RocketMQ's LanguageCode.
inline constexpr std::uint8_t language_java = 0;
inline constexpr std::uint8_t language_cpp = 1;
inline constexpr std::uint8_t language_other = 7;

/// Each answer says this version, RocketMQ 5.3.3. Clients refuse SQL92 filters below 232.
inline constexpr std::int32_t stated_version = 479;

/// One frame, read in place: the views point into what it was read from.
struct command {
  header_format format = header_format::json;
  std::int32_t code = 0;    ///< of a request or of an answer
  std::int32_t version = 0; ///< of the sender's program
  std::int32_t opaque = 0;  ///< the sender's number of the request
  std::int32_t flag = 0;
  std::string_view remark;
  std::vector<std::pair<std::string_view, std::string_view>> fields;
  std::string_view body;
  std::size_t frame_bytes = 0;
  std::string_view frame{}; ///< all of it
  /// CafMQ's clients write binary headers that name C++. Apache's C++ client writes JSON.
  bool is_from_cafmq = false;
  std::uint8_t language = language_other; ///< of the sender's program

  bool is_answer() const { return (flag & answer_flag) != 0; }
  bool is_oneway() const { return (flag & oneway_flag) != 0; }
  /// Null when there is no such field.
  const std::string_view* find(std::string_view name) const;
};

/// Reads frames, one after another.
class command_reader {
public:
  command_reader();
  ~command_reader();
  command_reader(const command_reader&) = delete;
  command_reader& operator=(const command_reader&) = delete;

  /// The first frame of `frames`, which holds whole ones. Its views are valid until the next call.
  /// Error: invalid_parameter, when its header cannot be read.
  caf::expected<command> read(std::span<const char> frames);

private:
  caf::error read_json(std::string_view header, command& result);

  struct json_parser;
  std::unique_ptr<json_parser> json_; // the parser's header is long, and one file needs it
};

/// Names and values of an answer or request; all values are text.
using command_fields = std::vector<std::pair<std::string_view, std::string>>;

/// Where the answer to a request goes.
struct answer_slip {
  header_format format = header_format::json;
  std::int32_t opaque = 0;
  bool is_oneway = false; ///< nobody waits for it
  std::size_t request_bytes = 0;
  bool is_repeated = false;    ///< an earlier attempt may have been carried out
  caf::strong_actor_ptr via{}; ///< the tunnel that it came through; null: none
  std::shared_ptr<const std::vector<char>> frame{}; ///< kept where it may have to be forwarded
  std::shared_ptr<const void> permit{};             ///< as in `client_input`
  bool hides_refusal = false; ///< the client would take it for a success, so it has to time out
  bool is_for_cafmq = false;  ///< as `command::is_from_cafmq`
};

struct answer {
  response_code code = response_code::success;
  std::string remark{}; ///< for people
  command_fields fields{};
};

/// Appends a frame with the answer, unless that is a refusal which `to` hides.
void append_answer(std::vector<char>& out, const answer_slip& to, const answer& what,
                   std::string_view body = {});

/// Appends a frame that asks a client for something; with `oneway_flag` nobody waits for an answer.
void append_request(std::vector<char>& out, header_format format, request_code code,
                    std::int32_t opaque, std::int32_t flag, const command_fields& fields,
                    std::string_view body = {});

/// Counts so many more bytes as the body of the frame that begins at `frame`.
void extend_frame(char* frame, std::size_t body_bytes);

} // namespace cafmq::remoting
