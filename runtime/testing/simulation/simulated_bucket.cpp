#include "runtime/testing/simulation/simulated_bucket.hpp"

namespace cafmq::simulation {

class simulated_bucket::connection : public object_store {
public:
  connection(simulated_bucket& bucket, const std::string& process, const std::string& folder)
      : bucket_(bucket), process_(process), prefix_(folder + "/"),
        open_(bucket.responses_.at(process)) {}

  void put(std::string name, byte_block contents, callback<void> done) override {
    request(std::move(done), [contents, key = prefix_ + name](auto& all) {
      all[key] = contents;
      return caf::unit;
    });
  }

  void get(std::string name, std::int64_t at, std::int64_t bytes,
           callback<byte_block> done) override {
    request(std::move(done),
            [at, bytes, key = prefix_ + name](auto& all) -> caf::expected<byte_block> {
              const auto found = all.find(key);
              if (found == all.end())
                return make_error(errc::message_not_found, "the tier has no object " + key);
              if (at + bytes > std::ssize(found->second))
                return make_error(errc::store_corrupt, key + " is truncated");
              const auto* begin = found->second.data() + at;
              return byte_block{byte_block::bytes(begin, begin + bytes)};
            });
  }

  void list(std::string folder, callback<std::vector<listed_object>> done) override {
    if (!folder.empty()) folder += '/';
    request(std::move(done), [start = prefix_ + folder, own = prefix_.size()](auto& all) {
      std::vector<listed_object> found;
      for (auto one = all.lower_bound(start); one != all.end() && one->first.starts_with(start);
           ++one)
        found.push_back({one->first.substr(own), std::ssize(one->second)});
      std::ranges::reverse(found); // callers may not rely on an order
      return found;
    });
  }

  void remove(std::string name, callback<void> done) override {
    request(std::move(done), [key = prefix_ + name](auto& all) {
      all.erase(key);
      return caf::unit;
    });
  }

private:
  std::int64_t below(std::int64_t limit) const {
    return static_cast<std::int64_t>(bucket_.random_() % static_cast<std::uint64_t>(limit));
  }

  template <class T, class Effect>
  void request(callback<T> done, Effect effect) {
    using std::chrono::milliseconds;
    const auto open = open_.lock();
    if (!open) return;
    auto& system = bucket_.system_;
    if (system.scheduler().is_ending(system.scheduler().process_of(process_))) return;
    const auto link = bucket_.links[process_];
    const milliseconds response{2 + below(10 + link.delay.count())};
    const bool fails = below(100) < link.failing_percent;
    const auto outcome =
      std::make_shared<caf::expected<T>>(make_error(errc::io_error, "the bucket does not respond"));
    if (!fails || below(3) > 0) {
      const auto arrival = fails && below(2) == 0 ? milliseconds{1 + below(60'000)} : response / 2;
      system.later(arrival, [=, effect = std::move(effect), all = bucket_.objects] {
        caf::expected<T> result = effect(*all);
        if (!fails) *outcome = std::move(result);
      });
    }
    const auto number = ++bucket_.requests_;
    (*open)[number] = [outcome, done = std::move(done)] { done(std::move(*outcome)); };
    system.later(response, [number, life = open_] {
      if (const auto waiting = life.lock()) waiting->extract(number).mapped()();
    });
  }

  simulated_bucket& bucket_;
  std::string process_;
  std::string prefix_;
  std::weak_ptr<open_requests> open_;
};

std::shared_ptr<object_store> simulated_bucket::connect(const std::string& process,
                                                        const std::string& folder) {
  responses_[process] = std::make_shared<open_requests>();
  return std::make_shared<connection>(*this, process, folder);
}

} // namespace cafmq::simulation
