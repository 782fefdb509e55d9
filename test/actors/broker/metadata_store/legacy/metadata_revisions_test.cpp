#include <doctest/doctest.h>
#include <string>

#include "actors/broker/metadata_store/legacy/metadata_revisions.hpp"

namespace cafmq::metadata_revisions_test::metadata_revisions_test {
namespace {

using groups = std::vector<group_name>;

/// What a slave asks and gets, again and again.
struct slave {
  metadata_revisions& store;
  std::int64_t revision = 0;
  std::int64_t member = 1;

  metadata_revisions::news ask() {
    store.copied(member, revision);
    auto news = store.news_for(member);
    revision = news.revision;
    return news;
  }
};

TEST_CASE("metadata_revisions: a slave is told everything first, then what changed, each once") {
  metadata_revisions store{7, {{"g"}, {"h"}}};
  slave copy{store};
  auto news = copy.ask();
  CHECK((news.topics && news.groups));
  CHECK(news.progress == groups{{"g"}, {"h"}});
  store.progress_changed({"g"});
  store.progress_changed({"new"});
  store.progress_changed({"g"});
  news = copy.ask();
  CHECK_FALSE((news.topics || news.groups));
  CHECK(news.progress == groups{{"new"}, {"g"}});
  store.topics_changed();
  CHECK(copy.ask().topics);
  CHECK_FALSE(copy.ask().topics);
  store.copied(1, copy.revision);
  CHECK(store.has_all(1));
}

TEST_CASE("metadata_revisions: whoever comes from another life lacks everything") {
  metadata_revisions earlier{1, {{"g"}}};
  metadata_revisions store{2, {{"g"}}};
  for (const auto foreign : {earlier.newest(), std::int64_t{0}, std::int64_t{-1},
                             store.newest() + 1, metadata_revisions{3}.newest()}) {
    CAPTURE(foreign);
    slave copy{store, foreign};
    CHECK(copy.ask().progress.size() == 1);
  }
}

TEST_CASE("metadata_revisions: a dropped group is not told, one that was made again is") {
  metadata_revisions store{7, {{"g"}, {"h"}}};
  store.forget({"g"});
  store.groups_changed();
  slave copy{store};
  CHECK(copy.ask().progress == groups{{"h"}});
  store.progress_changed({"g"});
  CHECK(copy.ask().progress == groups{{"g"}});
}

TEST_CASE("metadata_revisions: many groups come in parts, topics with the first and only there") {
  groups many;
  for (int i = 0; i < 2'500; ++i)
    many.push_back({"g" + std::to_string(10'000 + i)});
  metadata_revisions store{7, many};
  store.topics_changed(); // later than all groups
  slave copy{store};
  auto part = copy.ask();
  CHECK((part.topics && part.groups && part.is_partial));
  auto got = part.progress;
  SUBCASE("one after another") {
    part = copy.ask();
    CHECK_FALSE((part.topics || part.groups));
    got.insert(got.end(), part.progress.begin(), part.progress.end());
    store.topics_changed(); // since the first part
    part = copy.ask();
    CHECK((part.topics && !part.groups && !part.is_partial));
    got.insert(got.end(), part.progress.begin(), part.progress.end());
    CHECK(got == many);
    CHECK_FALSE(copy.ask().topics);
  }
  SUBCASE("a part that got lost comes again as it was") {
    copy.revision = 0;
    part = copy.ask();
    CHECK((part.topics && part.groups));
    CHECK(part.progress == got);
  }
}

TEST_CASE("metadata_revisions: it knows who has the topics, and does not wait for ever") {
  metadata_revisions store{7};
  CHECK(store.are_topics_everywhere(store.newest())); // nobody copies
  slave quick{store, 0, 1};
  slave slow{store, 0, 2};
  quick.ask();
  slow.ask();
  store.topics_changed();
  const auto revision = store.newest();
  quick.ask();
  quick.ask();
  CHECK_FALSE(store.are_topics_everywhere(revision));
  SUBCASE("the slow one comes") {
    slow.ask();
    CHECK_FALSE(store.are_topics_everywhere(revision)); // told, and not yet taken
    slow.ask();
    CHECK(store.are_topics_everywhere(revision));
  }
  SUBCASE("it does not") {
    store.give_up(revision);
    CHECK(store.are_topics_everywhere(revision));
    store.topics_changed();
    quick.ask();
    quick.ask();
    CHECK(store.are_topics_everywhere(store.newest()));
    slow.ask();
    CHECK_FALSE(store.are_topics_everywhere(store.newest()));
  }
}

TEST_CASE("metadata_revisions: beyond the limit the member with the least is forgotten") {
  metadata_revisions store{7};
  const auto members = static_cast<std::int64_t>(metadata_revisions::members_max);
  store.copied(0, 0);
  for (std::int64_t member = 1; member <= members; ++member)
    store.copied(member, store.newest());
  CHECK_FALSE(store.knows(0));
  CHECK(store.knows(1));
  CHECK(store.has_all(members));
}

} // namespace
} // namespace cafmq::metadata_revisions_test::metadata_revisions_test
