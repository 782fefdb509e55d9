"""The limits on classes count across files, refuse growth, and only go down."""

import pytest
from classes import LIMITS, faults_of_classes, format_list, lowered, parse_list, sizes_of
from tidy import long_functions, without_text

STATE = """
namespace cafmq::shop {
struct state {
  static inline const char* name = "shop";
  int open = 0;
};
using pointer = inbox::stateful_pointer<state>;
void declared_only(pointer self);
}
"""


def sizes(**files):
    counted = sizes_of({f"{name}.cpp": without_text(text) for name, text in files.items()})
    return {name: {measure: count for measure, count in counts.items() if count} for name, counts in counted.items()}


def faults(counted, listed=None):
    return list(faults_of_classes(counted, listed or {}))


@pytest.mark.parametrize("members, fields, functions", [
    ("int a; long b = f(1, 2); text c{1, 2}; point d = {1, 2};", 4, 0),
    ("std::map<int, std::pair<int, int>> a, b;", 2, 0),
    ("std::function<void(int, int)> call; void (*plain)(int) = nullptr;", 2, 0),
    ("auto later = [] { return 1; }; bool is_small = 1 < 2, other;", 3, 0),
    ("public:\n void f(int a = 1) const;\nprivate:\n int g() { int local; return local; }\n int a_;", 1, 2),
    ("box(int a) : a_{a}, b_(a) {} ~box(); int a_, b_;", 2, 2),
    ("bool operator<(const box&) const; void operator()() {} template <class T = int> [[nodiscard]] T get();", 0, 3),
    ("box(const box&) = delete; bool operator==(const box&) const = default; virtual void f() = 0;", 0, 1),
    ("using id = int; friend class other; enum class kind { a, b }; static constexpr int max = 1; struct later;", 0, 0),
    ('// int a;\n text b = "; int c;";', 1, 0),
])
def test_members_are_counted(members, fields, functions):
    counted = sizes(a=f"class box final : public shape<int> {{\n{members}\n}};")["box"]
    assert (counted.get("fields", 0), counted.get("functions", 0)) == (fields, functions)


def test_a_nested_class_counts_by_itself_and_a_definition_counts_once():
    counted = sizes(a="struct outer { struct inner { int a, b; }; inner c; void f(); };", b="void outer::f() {}")
    assert counted == {"outer": {"fields": 1, "functions": 1}, "outer::inner": {"fields": 2}}


@pytest.mark.parametrize("text", [
    "namespace cafmq::shop { void f(pointer self) {} }",
    "namespace cafmq::shop { namespace { template <class T>\ncaf::result<T>\nf(int first, pointer renamed) {} } }",
    "namespace cafmq::shop { bool f(const state& shop) {} }",
    "namespace cafmq { void shop::f(pointer self) {} }",
    "namespace cafmq { namespace { using namespace shop; void f(pointer self) {} } }",
    "namespace cafmq { void f(caf::stateful_actor<shop::state>* self) {} }",
    "namespace cafmq { using actor = caf::stateful_actor<shop::state, io::broker>; using own = actor*; void f(own self) {} }",
])
def test_a_function_in_another_file_counts_for_the_state(text):
    counted = sizes(a=STATE, b="namespace cafmq::shop { void first(pointer self) {} }", c=text)
    assert counted["shop::state"] == {"fields": 1, "functions": 2}


def test_states_of_the_same_name_stay_apart():
    text = "namespace { struct state {}; using pointer = state*; void f(pointer self) {} %s }"
    counted = sizes(a=text % "", b=text % "void g(pointer self) {}")
    assert counted == {"a.cpp:state": {"functions": 1}, "b.cpp:state": {"functions": 2}}


def test_a_function_that_takes_a_value_is_not_part_of_its_class():
    assert sizes(a="struct point { int x; }; int length(const point& p) {}") == {"point": {"fields": 1}}


def test_handlers_are_summed_over_the_parts_of_a_behavior():
    counted = sizes(a=STATE, b="""
namespace cafmq::shop {
template <class... Others>
auto first_part(pointer self, Others... others) {
  return checked_behavior<inbox>([=](buy& x) -> caf::result<a, b> { return {f(x, 1), 2}; }, when_open(self, sell), others...);
}
inbox::behavior_type shop_actor(pointer self) {
  const auto helper = [] { return {1, 2, 3}; };
  return join_behaviors(self, self->state.till.behavior(), [](tick) {});
}
point position(pointer self) { return {1, 2}; }
}""")
    assert counted["shop::state"]["handlers"] == 3


def test_a_class_and_an_actor_without_state_have_their_own_handlers():
    counted = sizes(a="class till { requests::behavior_type behavior(); };",
                    b="till::requests::behavior_type till::behavior() { return checked_behavior<requests>([](a) {}, [](b) {}); }",
                    c="caf::behavior echo(caf::event_based_actor* self) { return {[](int) {}}; }")
    assert counted == {"till": {"functions": 1, "handlers": 2}, "echo": {"handlers": 1}}


def test_an_actor_cannot_escape_its_limit_by_more_files():
    files = {f"part{n}": f"namespace cafmq::shop {{ void f{n}(pointer self) {{}} }}" for n in range(LIMITS["functions"])}
    assert faults(sizes(a=STATE, **files)) == []
    [fault] = faults(sizes(a=STATE, more="namespace cafmq::shop { void g(pointer self) {} }", **files))
    assert fault.startswith(f"shop::state: {LIMITS['functions'] + 1} functions, more than {LIMITS['functions']}")


@pytest.mark.parametrize("measure", LIMITS)
def test_a_count_must_be_within_the_limit_or_exactly_as_listed(measure):
    limit = LIMITS[measure]
    listed = {"big": {measure: limit + 5}}
    assert faults({"big": {measure: limit}}) == []
    assert faults({"big": {measure: limit + 5}}, listed) == []
    assert f"more than {limit}:" in faults({"big": {measure: limit + 1}})[0]
    assert f"more than {limit + 5}:" in faults({"big": {measure: limit + 6}}, listed)[0]
    assert "--lower" in faults({"big": {measure: limit + 4}}, listed)[0]
    assert "--lower" in faults({}, listed)[0]
    assert "--lower" in faults({"big": {measure: limit}}, {"big": {measure: limit}})[0]


def test_a_row_allows_only_the_measures_that_it_names():
    assert len(faults({"big": {"fields": 99, "functions": 99}}, {"big": {"fields": 99}})) == 1


def test_lowering_never_raises_or_adds():
    listed = {"shrunk": {"fields": 90, "functions": 90}, "grown": {"fields": 90}, "gone": {"fields": 90}}
    counted = {"shrunk": {"fields": 80, "functions": 1, "handlers": 99}, "grown": {"fields": 91}, "new": {"fields": 99}}
    result = lowered(listed, counted)
    assert result == {"shrunk": {"fields": 80}, "grown": {"fields": 90}}
    assert parse_list(format_list(result)) == result
    assert [fault.split(":")[0] for fault in faults(counted, result)] == ["grown", "new", "shrunk"]


def test_a_function_has_at_most_70_lines():
    assert list(long_functions("void f() {\n" + "  g();\n" * 68 + "}\n")) == []
    assert list(long_functions("void f() {\n" + "  g();\n" * 69 + "}\n")) == [(1, 71)]
