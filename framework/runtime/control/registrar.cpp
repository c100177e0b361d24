#include "runtime/control/registrar.hpp"

#include "contract/expand.hpp"
#include "core/backoff.hpp"
#include "core/uuid.hpp"
#include "quadrille/error.hpp"
#include "quadrille/v1/registration.pb.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/time_util.h>

#include <array>
#include <chrono>
#include <set>

namespace quadrille::runtime {
namespace {

/// A file after everything it imports.
void add_file(const google::protobuf::FileDescriptor& file, google::protobuf::FileDescriptorSet& set,
              std::set<std::string>& added) {
  if (!added.insert(std::string(file.name())).second) return;
  for (int i = 0; i < file.dependency_count(); ++i) add_file(*file.dependency(i), set, added);
  file.CopyTo(set.add_file());
}

}  // namespace

Registrar::Registrar(const Part& part, Broker& broker, const telemetry::Log& log, const std::string& instance)
    : part_(part), broker_(broker), log_(log), instance_(instance) {
  task_.start([this] { return renew(); });
}

Message Registrar::registration() const {
  v1::Registration registration;
  registration.set_participant(part_.name());
  registration.set_fingerprint(part_.fingerprint());
  registration.set_instance(instance_);
  registration.set_framework(QUADRILLE_VERSION);
  *registration.mutable_renewed_at() = google::protobuf::util::TimeUtil::GetCurrentTime();
  std::set<std::string> added;
  // The long form gives each participant its own files, so the registry can combine contracts of different versions.
  const auto& service = part_.participant().contract();
  try {
    add_file(contract::Expansion({service.file()}).steps_file(service), *registration.mutable_contract(), added);
  } catch (const std::runtime_error& error) {
    log_.warn(std::string("cannot expand the contract, so it is registered in its short form: ") + error.what());
    add_file(*service.file(), *registration.mutable_contract(), added);
  }
  return {bucket_subject(Topology{}.registry, part_.name() + "." + part_.fingerprint()),
          {{"Nats-Msg-Id", new_uuid()}},
          registration.SerializeAsString()};
}

Recurring::Pause Registrar::renew() {
  const auto renewal = Topology{}.registry_age / 3;
  // Soon again at first: another participant may make the registry in this moment.
  constexpr Backoff backoff{std::chrono::milliseconds(100), std::chrono::seconds(10)};
  bool said = false;
  try {
    const std::array<Message, 1> messages{registration()};
    said = broker_.publish(messages).front() == Published::stored;
    if (!said) log_.warn("the broker has not confirmed this instance's contract registration; retrying");
  } catch (const Error& error) {
    log_.warn(std::string("cannot register this instance's contract with the broker: ") + error.what());
  }
  refused_ = said ? 0 : refused_ + 1;
  return said ? renewal : backoff.delay(refused_);
}

}  // namespace quadrille::runtime
