#include "replay/casefile/effect_text.hpp"

#include "core/utf8.hpp"

namespace quadrille::casefile {

std::string call_text(const control::v1::Effect& effect) {
  auto text = effect.function() + "(";
  for (int i = 0; i < effect.argument_size(); ++i) text += (i == 0 ? "" : ", ") + to_text(effect.argument(i));
  return text + ")";
}

}  // namespace quadrille::casefile
