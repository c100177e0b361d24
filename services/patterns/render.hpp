#pragma once

#include "quadrille/provider.hpp"
#include "render.steps.hpp"

namespace render {

struct Videos : steps::Videos {
  quadrille::Provider farm{"farm", {.keeps_keys = std::chrono::hours(24)}};

  PollResult poll(const Due&, Step& step) override {
    const auto job = farm.get(step, {"/jobs/{}", step.key()});
    if (job.text("status") == "done") {
      Rendered video;
      video.set_cents(static_cast<std::uint32_t>(job.integer("cents")));
      return video;
    }
    if (step.round().last) return step.refuse<Abandoned>("the video is not ready");
    return Deferred{};
  }
};

struct Billing : steps::Billing {
  BillResult bill(const Rendered& video, Step& step) override {
    step.give("revenue", video.cents());
    return Billed{};
  }
};

}  // namespace render
