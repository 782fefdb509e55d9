#include <doctest/doctest.h>

#include "actors/broker/store/log/damage_table.hpp"
#include "support/faulty_directory.hpp"

using namespace cafmq;

TEST_CASE("damage_table: covers what was added, and joins what overlaps") {
  test::faulty_directory disk;
  damage_table damage{disk};
  CHECK_FALSE(damage.covers({0}));
  damage.add({{100}, {200}});
  damage.add({{300}, {400}});
  CHECK(damage.covers({100}));
  CHECK(damage.covers({199}));
  CHECK_FALSE(damage.covers({200}));
  CHECK_FALSE(damage.covers({99}));
  damage.add({{150}, {160}}); // known
  CHECK(damage.take_news().size() == 2);
  damage.add({{150}, {350}});
  CHECK(damage.all() == std::vector<log_gap>{{{100}, {400}}});
  CHECK(damage.take_news() == std::vector<log_gap>{{{100}, {400}}});
}

TEST_CASE("damage_table: survives a restart, and ends with the log's segments or its repair") {
  test::faulty_directory disk;
  damage_table damage{disk};
  for (int i = 0; i < 4; ++i)
    damage.add({{100 * i}, {100 * i + 50}});
  disk.now.refused_below = "damage";
  CHECK_FALSE(damage.save());
  disk.now.refused_below.clear();
  REQUIRE(damage.save()); // what was refused is tried again
  damage_table again{disk};
  REQUIRE(again.load());
  CHECK(again.all() == damage.all());
  CHECK(again.take_news().empty());
  again.confine({100}, {300});
  CHECK(again.all() == std::vector<log_gap>{{{100}, {150}}, {{200}, {250}}});
  again.confine({100}, {220}); // new bytes follow there
  CHECK(again.all() == std::vector<log_gap>{{{100}, {150}}, {{200}, {220}}});
  again.confine({110}, {220}); // retention has removed its beginning
  CHECK(again.all() == std::vector<log_gap>{{{110}, {150}}, {{200}, {220}}});
  again.remove({{100}, {150}});
  again.remove({{200}, {250}});
  CHECK_FALSE(again.covers({120}));
  REQUIRE(again.save());
  CHECK(*disk.read_small("damage") == std::nullopt);
}

TEST_CASE("damage_table: says where damage is and what to do, and of much damage how much") {
  std::vector<log_gap> gaps;
  for (int i = 0; i < 20; ++i)
    gaps.push_back({{4096 * i + 10}, {4096 * i + 110}});
  const auto sentences = describe_damage(gaps, 4096, "/var/store");
  REQUIRE(sentences.size() == 6);
  CHECK(sentences[1].find("100 bytes of commitlog/00000000000000004096 at 10")
        != std::string::npos);
  CHECK(sentences[1].find("cafmq store repair /var/store") != std::string::npos);
  CHECK(sentences[5].find("15 more places") != std::string::npos);
}
