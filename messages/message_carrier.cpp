#include "messages/message_carrier.hpp"

#include <caf/detail/message_data.hpp>
#include <caf/detail/stringification_inspector.hpp>
#include <caf/type_erased_value.hpp>
#include <caf/type_nr.hpp>
#include <string>

namespace cafmq::detail {

namespace {

/// The value of a carrier lies behind it, in the same allocation.
class alignas(std::max_align_t) trailing_value {
public:
  static void* operator new(std::size_t size, const message_source& from) {
    return ::operator new(size + from.with.size);
  }
  static void operator delete(void* memory) { ::operator delete(memory); }
  static void operator delete(void* memory, const message_source&) { ::operator delete(memory); }

  trailing_value(const trailing_value&) = delete;

protected:
  trailing_value(const message_source& from, void* place) : with_(from.with), value_(place) {
    if (from.value == nullptr)
      with_.make_default(place);
    else if (from.may_move)
      with_.move(place, const_cast<void*>(from.value));
    else
      with_.copy(place, from.value);
  }
  ~trailing_value() { with_.destroy(value_); }

  caf::error load_value(caf::deserializer& source) { return inspect_wire(source, with_, value_); }
  caf::error save_value(caf::serializer& sink) const { return inspect_wire(sink, with_, value_); }
  std::string print_value() const {
    if (with_.print == nullptr) return "<unprintable>";
    std::string result;
    caf::detail::stringification_inspector printer{result};
    with_.print(printer, value_);
    return result;
  }

  const message_functions& with_;
  void* value_;
};

class value_carrier final : public caf::type_erased_value, public trailing_value {
public:
  explicit value_carrier(const message_source& from) : trailing_value(from, this + 1) {}

  void* get_mutable() override { return value_; }
  const void* get() const override { return value_; }
  caf::rtti_pair type() const override { return {0, &with_.type}; }
  caf::error load(caf::deserializer& source) override { return load_value(source); }
  caf::error save(caf::serializer& sink) const override { return save_value(sink); }
  std::string stringify() const override { return print_value(); }
  caf::type_erased_value_ptr copy() const override { return carry_as_value({with_, value_}); }
};

/// A tuple with one element.
template <class Tuple>
class single_value : public Tuple, public trailing_value {
public:
  single_value(const message_source& from, void* place) : trailing_value(from, place) {}

  using Tuple::copy;
  using Tuple::load;
  using Tuple::save;

  std::size_t size() const noexcept override { return 1; }
  /// It is the same for all types that are not built into CAF.
  std::uint32_t type_token() const noexcept override {
    return caf::make_type_token<message_source>();
  }
  caf::rtti_pair type(std::size_t) const noexcept override { return {0, &with_.type}; }
  void* get_mutable(std::size_t) override { return value_; }
  const void* get(std::size_t) const noexcept override { return value_; }
  caf::error load(std::size_t, caf::deserializer& source) override { return load_value(source); }
  caf::error save(std::size_t, caf::serializer& sink) const override { return save_value(sink); }
  std::string stringify(std::size_t) const override { return print_value(); }
  caf::type_erased_value_ptr copy(std::size_t) const override {
    return carry_as_value({with_, value_});
  }
};

class tuple_carrier final : public single_value<caf::detail::message_data> {
public:
  explicit tuple_carrier(const message_source& from) : single_value(from, this + 1) {}

  using single_value::copy;
  tuple_carrier* copy() const override {
    const message_source from{with_, value_};
    return new (from) tuple_carrier{from};
  }
};

class mailbox_carrier final : public caf::mailbox_element,
                              public single_value<caf::type_erased_tuple> {
public:
  mailbox_carrier(caf::strong_actor_ptr&& source, caf::message_id id, forwarding_stack&& rest,
                  const message_source& from)
      : mailbox_element(std::move(source), id, std::move(rest)), single_value(from, this + 1) {}

  caf::type_erased_tuple& content() override { return *this; }
  const caf::type_erased_tuple& content() const override { return *this; }
  caf::message move_content_to_message() override {
    return carry_as_message({with_, value_, true});
  }
  caf::message copy_content_to_message() const override {
    return carry_as_message({with_, value_});
  }
};

} // namespace

caf::type_erased_value_ptr carry_as_value(const message_source& from) {
  return caf::type_erased_value_ptr{new (from) value_carrier{from}};
}

caf::message carry_as_message(const message_source& from) {
  return caf::message{caf::detail::message_data::cow_ptr{new (from) tuple_carrier{from}, false}};
}

caf::mailbox_element_ptr carry_to_mailbox(caf::strong_actor_ptr&& sender, caf::message_id id,
                                          caf::mailbox_element::forwarding_stack&& stages,
                                          const message_source& from) {
  return caf::mailbox_element_ptr{
    new (from) mailbox_carrier{std::move(sender), id, std::move(stages), from}};
}

} // namespace cafmq::detail
