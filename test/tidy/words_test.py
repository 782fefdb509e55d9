"""The rule for private words refuses new declarations, and nothing else."""

import pytest
from tidy import without_text
from words import faults_of_words


def faults(text, path="a.cpp", legacy=None):
    return list(faults_of_words({path: without_text(text)}, legacy or {}))


@pytest.mark.parametrize("text", [
    "struct lease_keeper {};", "class door : public port {};", "using desk = int;", "void tell_news();", "int\nnext_reign(int a) {}",
    "void f(const event& news);", "std::vector<std::pair<int, int>> wishes_;", "for (auto* letter : all) {}", "bool is_healed = false;",
    "enum class kind : int { first, question };", "const auto& [name, duty] = pair;", "auto story{1'000};",
])
def test_a_declaration_is_refused(text):
    assert len(faults(text)) == 1


@pytest.mark.parametrize("text", [
    "int history, foreign_key, health, dead_letters;", "int dead_letter_count;", "return sentence(error);", "void f(const story& plan);",
    "auto epoch = state.reign;", "if (a > reign) f(b && duty, deed::kill);", "auto f() -> reign;", 'f("a story;"); // the keeper,',
])
def test_uses_and_standard_terms_pass(text):
    assert faults(text) == []


def test_a_file_name_is_refused_with_the_term_to_use():
    assert faults("", "lag_questions.hpp") == [
        "lag_questions.hpp: the name lag_questions has the private word 'questions': use a standard term, such as 'request'"]


def test_a_legacy_name_is_allowed_only_while_its_file_declares_it():
    legacy = {"a.cpp": {"duty"}}
    assert faults("int duty;", legacy=legacy) == []
    assert len(faults("int duty; int next_duty;", legacy=legacy)) == 1
    stale, new = faults("int duty;", "b.cpp", legacy)
    assert "a.cpp no longer declares duty" in stale
    assert new.startswith("b.cpp: the name duty")
