#pragma once

#include <cstddef>
#include <list>
#include <unordered_map>

namespace quadrille::http {

/// One connection as the others see it.
class Client {
 public:
  virtual ~Client() = default;
  /// It has to go, for it is in the way of others.
  virtual void dismiss() = 0;
  /// There are no more requests: it goes once it has the answer that is being sent.
  virtual void finish() = 0;
};

/// Who is connected, and what is held for them. Where that is more than the limits allow, those go that have been
/// waited for longest: who is slow, and who only holds a connection. Nobody goes whose request is worked on. Used by
/// one thread.
class Crowd {
 public:
  Crowd(std::size_t most_clients, std::size_t most_bytes) : most_clients_(most_clients), most_bytes_(most_bytes) {}

  void enter(Client& client);
  void leave(Client& client);
  /// From now on the client has to do something; `bytes` are held for it meanwhile.
  void wait_for(Client& client, std::size_t bytes);
  /// From now on it is our turn.
  void work_for(Client& client);

  [[nodiscard]] std::size_t clients() const { return clients_.size(); }
  [[nodiscard]] std::size_t max_clients() const { return most_clients_; }
  /// Of all that are waited for.
  void finish();

 private:
  using Waiting = std::list<Client*>;
  struct Place {
    Waiting::iterator waiting;
    std::size_t bytes = 0;
  };
  void make_room();
  void dismiss(Waiting::iterator who);

  const std::size_t most_clients_;
  const std::size_t most_bytes_;
  std::unordered_map<Client*, Place> clients_;
  Waiting waiting_;  ///< who is waited for longest comes first
  std::size_t bytes_ = 0;
};

}  // namespace quadrille::http
