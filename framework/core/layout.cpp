#include "core/layout.hpp"

#include <cstdio>
#include <cstdlib>

namespace quadrille {

std::string Layout::stream_of(std::uint32_t partition, const std::string& base) const {
  return streams == 1 ? base : base + "_" + std::to_string(partition % streams);
}

std::string Layout::stream_of_consumer(const std::string& consumer, const std::string& base) const {
  return stream_of(partition_of_consumer(consumer), base);
}

std::vector<std::string> Layout::subjects_of(std::uint32_t stream) const {
  if (streams == 1) return {"evt.>"};
  std::vector<std::string> subjects;
  for (auto partition = stream; partition < partitions; partition += streams)
    subjects.push_back("evt." + std::to_string(partition) + ".>");
  return subjects;
}

std::string Layout::route(const std::string& subject, const std::string& key) const {
  const auto rest = subject.find('.', subject.find('.') + 1);
  if (partitions <= lane_count || rest == std::string::npos) return subject;
  return "evt." + std::to_string(lane_of(key, partitions)) + subject.substr(rest);
}

std::string Layout::text() const {
  return "partitions=" + std::to_string(partitions) + " streams=" + std::to_string(streams);
}

Layout Layout::from_text(const std::string& description) {
  Layout layout;
  const bool valid =
      std::sscanf(description.c_str(), "partitions=%4u streams=%4u", &layout.partitions, &layout.streams) == 2 &&
      layout.partitions >= lane_count && layout.partitions <= max_partitions && layout.streams >= 1 &&
      layout.streams <= max_streams;
  return valid || layout == initial_layout ? layout : Layout{};
}

std::uint32_t partition_of_consumer(const std::string& consumer) {
  return std::strtoul(consumer.c_str() + (consumer.rfind('-') + 1), nullptr, 10);
}

}  // namespace quadrille
