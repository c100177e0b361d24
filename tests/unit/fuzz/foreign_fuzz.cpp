// A catalog's page, and the messages of a system without contracts: a subject, a filter, and then headers or a payload.
#include "checker/asyncapi/observe/describe.hpp"
#include "checker/asyncapi/syntax_tree.hpp"
#include "core/utf8.hpp"
#include "jetstream/header_block.hpp"
#include "unit/fuzz/memory_file.hpp"
#include "unit/fuzz/promise.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <sstream>

using namespace quadrille;

namespace {

void read_as_page(const std::string& input) {
  const fuzz::MemoryFile page(input);
  try {
    asyncapi::Budget budget;
    static_cast<void>(asyncapi::parse_front_matter(page.path(), budget));
  } catch (const asyncapi::InputError& error) {
    fuzz::expect(error.location.file == page.path(), "an error names its page");
  }
}

/// The server's JSON has only text, and no empty subject.
std::string next_subject(std::istream& lines) {
  std::string line;
  std::getline(lines, line);
  return "s." + to_text(line.substr(0, 200));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(reinterpret_cast<const char*>(data), size);
  read_as_page(input);
  std::istringstream lines(input);
  const auto subject = next_subject(lines);
  const auto filter = next_subject(lines);
  std::string rest;
  std::getline(lines, rest, '\0');
  const auto headers = jetstream::parse_header_block(rest);
  const Message message{subject, headers, rest};
  const observe::MessageFields fields(message);
  auto sample = fields.sample();
  sample.identifiers = fields.identifiers();
  const auto value = fields.value(filter.substr(2));
  fuzz::expect(is_text(observe::read_content(rest).dump()), "content can be printed");
  for (const auto& text :
       {sample.type, sample.source, sample.id, sample.cause, sample.key, sample.correlation, sample.trace, value})
    fuzz::expect(is_text(text), "an attribute is text");
  observe::Facts facts;
  facts.streams.push_back({"S", {"s.>"}, {"s.>"}, {{"reader", "", {filter}}}, {sample}});
  const auto read = asyncapi::read_observation(observe::describe(facts, "nats://server"));
  fuzz::expect(read.design && !read.design->model.events.empty(), "the documents of an observation can be read");
  return 0;
}
