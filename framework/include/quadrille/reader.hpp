#pragma once

#include "quadrille/step.hpp"

#include <string>
#include <string_view>

namespace quadrille {

namespace detail {
class StepsBase;
}  // namespace detail

/// What the function that reads a notice can do: ask the provider, and say what the notice means. It can neither call
/// nor write. The runtime then decides whether the step runs.
///
///     Meaning read_charge(const PaymentNotice& notice, Reader& reader) override {
///       if (notice.status() == "succeeded") return reader.succeeded(notice.charge_id());
///       if (notice.status() == "failed") return reader.failed(notice.charge_id());
///       return reader.still_open();
///     }
class Reader {
 public:
  /// @cond
  explicit Reader(Step& step) : step_(step) {}
  /// @endcond

  /// The payment with this id is paid, or authorised so that the step can capture it. The step's success has the same
  /// id, in the notice's reference or in a field with the option `payment`. Pass "" if the provider has no ids.
  [[nodiscard]] static Meaning succeeded(std::string payment) { return {Meaning::Kind::succeeded, std::move(payment)}; }
  /// The payment with this id has failed.
  [[nodiscard]] static Meaning failed(std::string payment) { return {Meaning::Kind::failed, std::move(payment)}; }
  /// The notice brings no result, so nothing happens.
  [[nodiscard]] static Meaning still_open() { return {}; }
  /// Parks the notice with this reason, whatever the state of its wait.
  [[nodiscard]] static Meaning needs_operator(std::string reason) {
    return {.kind = Meaning::Kind::needs_operator, .reason = std::move(reason)};
  }

  /// The key of the aggregate.
  [[nodiscard]] const std::string& key() const { return step_.key(); }
  /// As Step::read(). A Provider takes this object in get() and inquire().
  template <class Function>
  [[nodiscard]] auto read(std::string_view request, const Function& function) -> decltype(function()) {
    return step_.read(request, function);
  }
  template <class Function>
  [[nodiscard]] auto read(std::string_view provider, std::string_view request, const Function& function)
      -> decltype(function()) {
    return step_.read(provider, request, function);
  }

 private:
  friend class Provider;
  friend class detail::StepsBase;
  Step& step_;
};

}  // namespace quadrille
