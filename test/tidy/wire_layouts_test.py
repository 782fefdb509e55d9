import pytest
from wire_layouts import faults_of_layouts, format_list, layouts_of, parse_list

HEADER = """
enum class color : std::uint8_t { red, green };
struct paint {
  color tone = color::red;
  std::map<int, std::string> names{};
  std::int64_t litres = limit(3);
  bool is_empty() const { if (litres) { return false; } return true; }
  bool operator==(const paint&) const = default;
  bool is_dry = false;
};
CAFMQ_WIRE(paint)
"""


def faults_after(old, new):
    recorded = parse_list(format_list(layouts_of({"messages/paint.hpp": HEADER})))
    assert old in HEADER
    return list(faults_of_layouts(layouts_of({"messages/paint.hpp": HEADER.replace(old, new)}), recorded))


def test_it_finds_fields_and_enumerators():
    assert layouts_of({"messages/paint.hpp": HEADER}) == {
        "paint": ["color tone", "std::map<int, std::string> names", "std::int64_t litres", "bool is_dry"], "color": ["red", "green"]}


@pytest.mark.parametrize(("old", "new"), [("is_dry = false;", "is_dry = false; int added = 0;"), ("green }", "green, blue }")])
def test_the_end_may_grow(old, new):
    assert faults_after(old, new) == []


@pytest.mark.parametrize(("old", "new"), [("  color tone", "  int added; color tone"), ("std::int64_t", "std::int32_t"),
                                          ("bool is_dry = false;", ""), ("red, green", "green, red"), ("paint", "dye")])
def test_other_changes_are_faults(old, new):
    assert len(faults_after(old, new)) == 1
