#include "runtime/cli/terminal/message_source.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <stdexcept>
#include <utility>

namespace cafmq {

namespace {

/// NAME=VALUE. Throws std::invalid_argument.
std::pair<std::string, std::string> split_pair(const std::string& text, const char* option) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals == 0)
    throw std::invalid_argument(std::string{option} + ": '" + text + "' is not NAME=VALUE");
  return {text.substr(0, equals), text.substr(equals + 1)};
}

} // namespace

message_source::message_source(const source_options& options) : options_(options) {
  generated_ = options_.file.empty() && options_.count > 0;
  if (!generated_ && (options_.file.empty() || options_.file == "-")) {
    input_ = &std::cin;
  } else if (!generated_) {
    file_.open(options_.file, std::ios::binary);
    if (file_ && std::filesystem::is_directory(options_.file))
      throw std::runtime_error("cannot read " + options_.file + ": it is a directory");
    if (!file_)
      throw std::runtime_error("cannot read " + options_.file + ": "
                               + std::strerror(errno == 0 ? EIO : errno));
    input_ = &file_;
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
  if (options_.is_whole) whole_ = read_whole();
}

/// The stream takes a failed read of standard input for its end.
bool message_source::has_failed() const {
  return input_->bad() || (input_ == &std::cin && std::ferror(stdin) != 0);
}

std::string message_source::input_name() const {
  return input_ == &std::cin ? "standard input" : options_.file;
}

/// Stops at the limit, because the input may be endless.
std::string message_source::read_whole() {
  const auto limit = static_cast<std::size_t>(options_.whole_bytes_max);
  const auto too_large = [&](const std::string& size) {
    return std::runtime_error(input_name() + " has " + size + " bytes, but a message may have "
                              + std::to_string(limit)
                              + "; nothing was sent. For more, raise the brokers' maxMessageSize, "
                                "and add --set maxMessageSize=BYTES");
  };
  std::error_code unknown; // of a pipe
  if (const auto size = std::filesystem::file_size(options_.file, unknown);
      input_ == &file_ && !unknown && size > limit)
    throw too_large(std::to_string(size));
  std::string body;
  std::array<char, std::size_t{64} * 1024> piece{};
  while (*input_ && body.size() <= limit) {
    input_->read(piece.data(),
                 static_cast<std::streamsize>(std::min(piece.size(), limit + 1 - body.size())));
    body.append(piece.data(), static_cast<std::size_t>(input_->gcount()));
  }
  if (has_failed())
    throw std::runtime_error("cannot read " + input_name() + ": "
                             + std::strerror(errno == 0 ? EIO : errno));
  if (body.size() > limit) throw too_large("more than " + std::to_string(limit));
  if (body.empty())
    throw std::runtime_error(input_name() + " is empty, but a message needs a body");
  return body;
}

std::optional<message> message_source::next() {
  if (options_.count > 0 && made_ == options_.count) return std::nullopt;
  if (options_.is_whole) return made_ == 0 ? std::optional{make(std::move(whole_))} : std::nullopt;
  if (generated_) {
    std::string body = "message " + std::to_string(made_);
    const auto size = static_cast<std::size_t>(options_.size);
    if (body.size() < size) body += ' ';
    while (body.size() < size)
      body += static_cast<char>('a' + body.size() % 26);
    body.resize(size);
    return make(std::move(body));
  }
  auto line = next_line();
  if (!line) return std::nullopt;
  return make(std::move(*line));
}

std::optional<std::string> message_source::next_line() {
  std::string line;
  while (std::getline(*input_, line) && !has_failed()) {
    ++lines_;
    if (options_.keep_line_ends && !input_->eof()) line += '\n';
    if (!line.empty()) return line;
    ++skipped_;
  }
  if (has_failed() && errno != EINTR) // which means that the user has stopped the command
    throw std::runtime_error(input_name() + " cannot be read after line " + std::to_string(lines_)
                             + ": " + std::strerror(errno == 0 ? EIO : errno));
  return std::nullopt;
}

message message_source::make(std::string body) {
  message made;
  made.topic = {options_.topic};
  if (generated_) lines_ = made_ + 1;
  ++made_;
  if (options_.key_line_numbers)
    made.set(property::keys, std::to_string(lines_));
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
