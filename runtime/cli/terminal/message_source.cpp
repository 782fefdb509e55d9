#include "runtime/cli/terminal/message_source.hpp"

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
}

std::optional<message> message_source::next() {
  if (options_.count > 0 && made_ == options_.count) return std::nullopt;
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
  // The stream takes a failed read of standard input for its end, also within a line.
  const auto has_failed = [&] {
    return input_->bad() || (input_ == &std::cin && std::ferror(stdin) != 0);
  };
  while (std::getline(*input_, line) && !has_failed()) {
    ++lines_;
    if (options_.keep_line_ends && !input_->eof()) line += '\n';
    if (!line.empty()) return line;
    ++skipped_;
  }
  if (has_failed() && errno != EINTR) // which means that the user has stopped the command
    throw std::runtime_error((input_ == &std::cin ? "standard input" : options_.file)
                             + " cannot be read after line " + std::to_string(lines_) + ": "
                             + std::strerror(errno == 0 ? EIO : errno));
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
