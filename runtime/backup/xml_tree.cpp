#include "runtime/backup/xml_tree.hpp"

#include <algorithm>
#include <climits>
#include <expat.h>
#include <memory>

namespace cafmq::backup {

namespace {

struct xml_builder {
  static constexpr std::size_t depth_max = 16;
  /// A listing has 1,000 entries of about ten elements.
  static constexpr std::size_t elements_max = 100'000;

  XML_Parser parser;
  std::vector<xml_element*> open;
  std::size_t elements = 0;

  static xml_builder& of(void* self) { return *static_cast<xml_builder*>(self); }

  static void begin(void* self, const char* name, const char**) {
    auto& to = of(self);
    const std::string_view full{name};
    to.open.push_back(&to.open.back()->children.emplace_back());
    to.open.back()->name = full.substr(full.find(':') + 1);
    if (to.open.size() > depth_max || ++to.elements > elements_max)
      XML_StopParser(to.parser, XML_FALSE);
  }
  static void end(void* self, const char*) { of(self).open.pop_back(); }
  static void add_text(void* self, const char* text, int size) {
    of(self).open.back()->text.append(text, static_cast<std::size_t>(size));
  }
  static void refuse_dtd(void* self, const char*, const char*, const char*, int) {
    XML_StopParser(of(self).parser, XML_FALSE);
  }
};

} // namespace

const xml_element& xml_element::child(std::string_view wanted) const {
  static const xml_element none;
  const auto found = std::ranges::find(children, wanted, &xml_element::name);
  return found == children.end() ? none : *found;
}

xml_element parse_xml(std::string_view document) {
  // S3 sends white space to keep a connection open, which XML forbids before its declaration.
  document.remove_prefix(std::min(document.find_first_not_of(" \t\r\n"), document.size()));
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser{
    XML_ParserCreate(nullptr), XML_ParserFree};
  if (!parser || document.size() > INT_MAX) return {};
  xml_element top;
  xml_builder builder{parser.get(), {&top}};
  XML_SetUserData(parser.get(), &builder);
  XML_SetElementHandler(parser.get(), xml_builder::begin, xml_builder::end);
  XML_SetCharacterDataHandler(parser.get(), xml_builder::add_text);
  XML_SetStartDoctypeDeclHandler(parser.get(), xml_builder::refuse_dtd);
  if (XML_Parse(parser.get(), document.data(), static_cast<int>(document.size()), XML_TRUE)
      != XML_STATUS_OK)
    return {};
  return std::move(top.children.front());
}

} // namespace cafmq::backup
