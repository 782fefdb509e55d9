#include "runtime/cli/terminal/message_source.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <poll.h>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace cafmq {

namespace {

constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";

/// NAME=VALUE. Throws std::invalid_argument.
std::pair<std::string, std::string> split_pair(const std::string& text, const char* option) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals == 0)
    throw std::invalid_argument(std::string{option} + ": '" + text + "' is not NAME=VALUE");
  return {text.substr(0, equals), text.substr(equals + 1)};
}

int descriptor_of(std::FILE* file) { return file != nullptr ? ::fileno(file) : STDIN_FILENO; }

/// Whether a read would return at once.
bool has_input(std::FILE* file) {
  pollfd wanted{descriptor_of(file), POLLIN, 0};
  return ::poll(&wanted, 1, 0) > 0;
}

} // namespace

message_source::message_source(const source_options& options) : options_(options) {
  generated_ = options_.file.empty() && options_.count > 0;
  if (!options_.file.empty() && options_.file != "-") {
    file_.reset(std::fopen(options_.file.c_str(), "rbe"));
    if (!file_)
      throw std::runtime_error("cannot read " + options_.file + ": " + std::strerror(errno));
    if (std::filesystem::is_directory(options_.file))
      throw std::runtime_error("cannot read " + options_.file + ": it is a directory");
  }
  for (const auto& rule : options_.tag_rules) {
    auto [tag, pattern] = split_pair(rule, "--tag-if");
    try {
      rules_.emplace_back(tag, std::regex{pattern, std::regex::optimize});
    } catch (const std::regex_error& problem) {
      throw std::invalid_argument("--tag-if: '" + pattern
                                  + "' is not a regular expression: " + problem.what());
    }
  }
  for (const auto& pair : options_.properties)
    properties_.push_back(split_pair(pair, "--property"));
  if (options_.is_whole) read_whole();
}

bool message_source::fill() {
  constexpr std::size_t piece_bytes = std::size_t{64} * 1024;
  if (has_ended_ || error_ != 0) return false;
  buffer_.erase(0, taken_);
  searched_ -= std::exchange(taken_, 0);
  const auto size = buffer_.size();
  buffer_.resize(size + piece_bytes);
  const auto count = ::read(descriptor_of(file_.get()), buffer_.data() + size, piece_bytes);
  error_ = count < 0 ? errno : 0;
  has_ended_ = count == 0;
  buffer_.resize(size + static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  return count > 0;
}

std::string message_source::input_name() const { return file_ ? options_.file : "standard input"; }

/// Stops at the limit, because the input may be endless.
void message_source::read_whole() {
  const auto limit = static_cast<std::size_t>(options_.body_bytes_max);
  const auto too_large = [&](const std::string& size) {
    return std::runtime_error(input_name() + " has " + size + " bytes, but a message may have "
                              + std::to_string(limit)
                              + "; nothing was sent. For more, raise the brokers' maxMessageSize, "
                                "and add --set maxMessageSize=BYTES");
  };
  std::error_code unknown; // of a pipe
  if (const auto size = std::filesystem::file_size(options_.file, unknown);
      file_ && !unknown && size > limit)
    throw too_large(std::to_string(size));
  while (fill())
    if (buffer_.size() > limit) throw too_large("more than " + std::to_string(limit));
  if (error_ != 0)
    throw std::runtime_error("cannot read " + input_name() + ": " + std::strerror(error_));
  if (buffer_.empty())
    throw std::runtime_error(input_name() + " is empty, but a message needs a body");
}

std::optional<message> message_source::read(bool waits) {
  if (is_complete()) return std::nullopt;
  if (options_.is_whole) return made_ == 0 ? std::optional{make(std::move(buffer_))} : std::nullopt;
  if (generated_) {
    std::string body = "message " + std::to_string(made_);
    const auto size = static_cast<std::size_t>(options_.size);
    if (body.size() < size) body += ' ';
    while (body.size() < size)
      body += static_cast<char>('a' + body.size() % 26);
    body.resize(size);
    return make(std::move(body));
  }
  auto line = next_line(waits);
  if (!line) return std::nullopt;
  return make(std::move(*line));
}

std::optional<std::string> message_source::next_line(bool waits) {
  while (!is_complete()) {
    const auto newline = buffer_.find('\n', searched_);
    const bool has_newline = newline != std::string::npos;
    searched_ = has_newline ? newline + 1 : buffer_.size();
    if (!has_newline) {
      if (const auto bytes = static_cast<std::int64_t>(searched_ - taken_);
          dropped_ + bytes > options_.body_bytes_max + std::ssize(byte_order_mark) + 1) {
        dropped_ += bytes;
        taken_ = searched_;
        if (!waits || (oversized_.is_stopped && oversized_.is_stopped())) return std::nullopt;
      }
      if (!waits && !has_input(file_.get())) return std::nullopt;
      if (fill()) continue;
      if (error_ != 0 || (taken_ == buffer_.size() && dropped_ == 0)) break;
    }
    ++lines_;
    auto body = std::string_view{buffer_}.substr(taken_, searched_ - taken_);
    taken_ = searched_;
    if (!options_.keep_line_ends) body = text_of(body);
    const auto bytes = std::exchange(dropped_, 0) + std::ssize(body);
    if (bytes == 0) {
      ++skipped_;
    } else if (bytes <= options_.body_bytes_max) {
      return std::string{body};
    } else {
      ++made_; // the deduplication keys of later lines must not depend on the limit
      if (oversized_.report) oversized_.report(lines_, bytes);
    }
  }
  if (waits && error_ != 0 && error_ != EINTR) // which means that the user has stopped the command
    throw std::runtime_error(input_name() + " cannot be read after line " + std::to_string(lines_)
                             + ": " + std::strerror(error_));
  return std::nullopt;
}

std::string_view message_source::text_of(std::string_view line) const {
  if (lines_ == 1 && dropped_ == 0) {
    if (line.starts_with("\xFF\xFE") || line.starts_with("\xFE\xFF"))
      throw std::runtime_error(input_name()
                               + " begins as UTF-16 does; nothing was sent. Save it as UTF-8, or "
                                 "send its bytes with --whole or --keep-line-ends");
    if (line.starts_with(byte_order_mark)) line.remove_prefix(byte_order_mark.size());
  }
  if (line.ends_with('\n')) line.remove_suffix(line.ends_with("\r\n") ? 2 : 1);
  return line;
}

bool message_source::can_be_read_again() const {
  struct stat status {};
  return generated_
         || (::fstat(descriptor_of(file_.get()), &status) == 0 && S_ISREG(status.st_mode));
}

message message_source::make(std::string body) {
  message made;
  made.topic = {options_.topic};
  ++made_;
  if (options_.key_line_numbers)
    made.set(property::keys, std::to_string(line()));
  else if (!options_.key.empty())
    made.set(property::keys, options_.key);
  if (const auto tag = tag_of(body); !tag.empty()) made.set(property::tags, tag);
  for (const auto& [name, value] : properties_)
    made.set(name, value);
  // The first has the key itself, because it is unknown whether more input follows.
  if (const auto& key = options_.deduplication_key; !key.empty())
    made.set(property::deduplication_key, made_ == 1 ? key : key + "#" + std::to_string(made_));
  made.body = std::move(body);
  return made;
}

std::string message_source::tag_of(std::string_view body) const {
  if (body.ends_with('\n')) body.remove_suffix(1);
  if (body.ends_with('\r')) body.remove_suffix(1);
  for (const auto& [tag, pattern] : rules_)
    if (std::regex_search(body.begin(), body.end(), pattern)) return tag;
  return options_.tag;
}

} // namespace cafmq
