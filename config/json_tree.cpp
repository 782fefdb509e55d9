#include "config/json_tree.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <nlohmann/json.hpp>

namespace cafmq {

namespace {

using json = nlohmann::json;
/// Feeds the parser and counts lines, because its events carry no positions. The parser reads one
/// character ahead after numbers, so a line counts only when its first character is taken.
class counting_iterator {
public:
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  counting_iterator(const char* at, int* line) : at_(at), line_(line) {}
  reference operator*() const { return *at_; }
  counting_iterator& operator++() {
    if (after_line_end_) ++*line_;
    after_line_end_ = *at_ == '\n';
    ++at_;
    return *this;
  }
  counting_iterator operator++(int) {
    auto old = *this;
    ++*this;
    return old;
  }
  bool operator==(const counting_iterator& other) const { return at_ == other.at_; }
  bool operator!=(const counting_iterator& other) const { return at_ != other.at_; }

private:
  const char* at_;
  int* line_;
  bool after_line_end_ = false;
};

/// What the parser says, without its own prefix, and without a long or unprintable excerpt.
std::string plain_sentence(const json::exception& problem, const std::string& excerpt) {
  constexpr std::size_t readable_length = 200;
  // "[json.exception.parse_error.101] parse error at line 3, column 5: syntax error while ..."
  std::string text = problem.what();
  // The input is set aside first, so that it cannot be taken for the parser's words.
  std::string quotation;
  if (const auto at = text.find(": '" + excerpt + "'"); at != std::string::npos) {
    const auto clause = std::min(text.rfind(';', at), at);
    quotation = text.substr(clause);
    text.erase(clause);
  }
  if (const auto at = text.find("column "); at != std::string::npos)
    if (const auto colon = text.find(": ", at); colon != std::string::npos)
      text = text.substr(colon + 2);
  // "syntax error while parsing object key - unexpected '}'; expected string literal"
  if (const auto at = text.find(" - "); at != std::string::npos) text = text.substr(at + 3);
  if (text.starts_with("unexpected '}'") || text.starts_with("unexpected ']'"))
    text += "; is there a trailing comma before it?";
  if (text.find("UTF-8") != std::string::npos) return "is not UTF-8 text here";
  if (excerpt == "\xFF" || excerpt == "\xFE") return "is UTF-16 text; save it as UTF-8";
  if (text.starts_with("invalid literal") && (excerpt.ends_with('/') || excerpt.ends_with('#')))
    text += "; JSON has no comments";
  if (text.starts_with("invalid literal") && excerpt.ends_with('\xE2'))
    text += "; use straight quotation marks and plain spaces";
  // An excerpt with a string in it may hold a password.
  const auto is_shown = [](char c) { return c >= ' ' && c <= '~' && c != '"'; };
  if (std::ranges::all_of(excerpt, is_shown) && text.size() + quotation.size() <= readable_length)
    text += quotation;
  return "is not JSON here: " + text.substr(0, readable_length);
}

/// Builds a tree from the parser's events.
class tree_builder : public nlohmann::json_sax<json> {
  using shape = scanned_value::shape;

public:
  tree_builder(json_tree_result& to, const int& line, std::string file)
      : to_(to), line_(line), file_(std::move(file)) {}

  bool null() override { return add(begin({})); }
  bool boolean(bool x) override { return add(begin({shape::boolean, x})); }
  bool number_integer(number_integer_t x) override {
    return add(begin({shape::integer, std::int64_t{x}}));
  }
  bool number_unsigned(number_unsigned_t x) override {
    if (x > static_cast<number_unsigned_t>(std::numeric_limits<std::int64_t>::max()))
      return add(begin({shape::real, static_cast<double>(x)}));
    return add(begin({shape::integer, static_cast<std::int64_t>(x)}));
  }
  bool number_float(number_float_t x, const string_t&) override {
    return add(begin({shape::real, x}));
  }
  bool string(string_t& x) override { return add(begin({shape::text, std::move(x)})); }
  bool binary(binary_t&) override { return true; } // not in text
  bool key(string_t& name) override {
    key_ = std::move(name);
    key_line_ = line_;
    return true;
  }
  bool start_object(std::size_t) override { return open(shape::object); }
  bool end_object() override { return close(); }
  bool start_array(std::size_t) override { return open(shape::mixed); }
  bool end_array() override {
    auto& array = open_.back();
    if (std::ranges::all_of(array.parts,
                            [](const auto& x) { return x.value.what == shape::text; })) {
      std::vector<std::string> texts;
      for (const auto& part : array.parts)
        texts.push_back(std::get<std::string>(part.value.value));
      array.value = {shape::strings, std::move(texts)};
    }
    return close();
  }
  bool parse_error(std::size_t, const std::string& excerpt,
                   const json::exception& problem) override {
    return refuse(plain_sentence(problem, excerpt));
  }

private:
  bool refuse(std::string sentence) {
    to_.faults.push_back({file_ + ":" + std::to_string(line_), "", std::move(sentence), ""});
    return false;
  }

  json_tree begin(scanned_value value) {
    json_tree tree{std::move(value), line_, {}, {}};
    if (!open_.empty() && open_.back().value.what == shape::object) {
      tree.line = key_line_;
      tree.key = std::move(key_);
    }
    return tree;
  }

  bool add(json_tree tree) {
    (open_.empty() ? to_.top : open_.back().parts.emplace_back()) = std::move(tree);
    return true;
  }

  bool open(shape what) {
    if (open_.size() == json_depth_max) return refuse("is nested too deeply here");
    open_.push_back(begin({what, {}}));
    return true;
  }

  bool close() {
    auto done = std::move(open_.back());
    open_.pop_back();
    return add(std::move(done));
  }

  json_tree_result& to_;
  const int& line_;
  std::string file_;
  std::string key_;
  int key_line_ = 0;
  std::vector<json_tree> open_; ///< objects and arrays that have not ended, the innermost last
};

} // namespace

std::string shape_name(const scanned_value& value) {
  using shape = scanned_value::shape;
  switch (value.what) {
    case shape::null: return "null";
    case shape::boolean: return std::get<bool>(value.value) ? "true" : "false";
    case shape::integer: return "the number " + std::to_string(std::get<std::int64_t>(value.value));
    case shape::real: return "a number with a fraction or beyond 64 bits";
    case shape::text: return "the string \"" + std::get<std::string>(value.value) + "\"";
    case shape::strings: return "an array";
    case shape::mixed: return "an array";
    case shape::object: return "an object";
  }
  return "something else";
}

const json_tree* json_tree::find(std::string_view name) const {
  const auto found = std::ranges::find(parts, name, &json_tree::key);
  return found == parts.end() ? nullptr : &*found;
}

json_tree_result read_json(std::string_view text, const std::string& file) {
  json_tree_result result;
  int line = 1;
  tree_builder events{result, line, file};
  const char* begin = text.data();
  json::sax_parse(counting_iterator{begin, &line}, counting_iterator{begin + text.size(), &line},
                  &events);
  return result;
}

} // namespace cafmq
