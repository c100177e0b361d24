#pragma once

#include "core/lower_case.hpp"
#include "core/time_text.hpp"
#include "http/body.hpp"
#include "http/site.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <future>
#include <memory>
#include <poll.h>
#include <string>
#include <type_traits>
#include <utility>

namespace quadrille::http {

/// One client, request after request. Lives as long as something is under way for it; everything but handlers happens
/// in the thread of Site::io. `Stream`: a socket, or TLS over one.
template <class Stream>
class Connection final : public Client, public std::enable_shared_from_this<Connection<Stream>> {
 public:
  using Code = boost::system::error_code;

  Connection(Site& site, Stream stream, std::string peer)
      : site_(site), stream_(std::move(stream)), timer_(site.io), peer_(std::move(peer)) {}
  ~Connection() override { site_.crowd.leave(*this); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void start() {
    site_.crowd.enter(*this);
    if constexpr (has_tls) {
      wait_at_most(site_.limits.longest_wait);
      stream_.async_handshake(boost::asio::ssl::stream_base::server, [self = self()](const Code& error) {
        if (!error) self->await_request(self->site_.limits.longest_wait);
      });
    } else {
      await_request(site_.limits.longest_wait);
    }
  }

  void dismiss() override {
    Code ignored;
    socket().close(ignored);
    timer_.cancel();
  }

  void finish() override {
    if (!answer_) return dismiss();
    last_ = true;
    wait_at_most(std::min<std::chrono::milliseconds>(site_.limits.longest_wait, std::chrono::seconds(5)));
  }

 private:
  static constexpr bool has_tls = !std::is_same_v<Stream, boost::asio::ip::tcp::socket>;
  static constexpr std::size_t small_head = 1024;  ///< part of the fixed cost of a connection
  static constexpr std::size_t field_overhead = 128;  ///< the memory of a header or parameter, apart from its text
  using Parser = boost::beast::http::request_parser<boost::beast::http::string_body>;
  using Field = boost::beast::http::field;

  std::shared_ptr<Connection> self() { return this->shared_from_this(); }
  auto& socket() { return boost::beast::get_lowest_layer(stream_); }

  static std::size_t memory_of(const auto& fields) {
    std::size_t bytes = 0;
    for (const auto& [name, value] : fields) bytes += field_overhead + name.size() + value.size();
    return bytes;
  }

  /// Counts `bytes` while the client has to act, and also the buffer and the headers unless they are small.
  void hold(std::size_t bytes) {
    const auto input = buffer_.capacity() + memory_of(headers_);
    site_.crowd.wait_for(*this, bytes + (input > 4 * small_head ? input : 0));
  }

  /// What is under way then ends with an error, and the connection can still be answered.
  void wait_at_most(std::chrono::milliseconds time) {
    late_ = false;
    timer_.expires_after(time);
    timer_.async_wait([weak = this->weak_from_this()](const Code& error) {
      const auto self = weak.lock();
      if (error || !self || self->timer_.expiry() > std::chrono::steady_clock::now()) return;
      self->wait_at_most(std::chrono::milliseconds(100));  // a cancellation between two reads has no effect
      self->late_ = true;
      Code ignored;
      self->socket().cancel(ignored);
    });
  }

  void await_request(std::chrono::milliseconds timeout) {
    if (site_.stopping) return;
    buffer_.shrink_to_fit();
    if (buffer_.size() > 0) return read_head();
    site_.crowd.wait_for(*this, 0);
    wait_at_most(timeout);
    stream_.async_read_some(buffer_.prepare(small_head), [self = self()](const Code& error, std::size_t size) {
      self->buffer_.commit(size);
      if (!error) self->read_head();
    });
  }

  void read_head() {
    parser_.emplace();
    parser_->header_limit(site_.limits.largest_head);
    parser_->body_limit(site_.limits.largest_body);
    const std::string_view received(static_cast<const char*>(buffer_.data().data()), buffer_.size());
    const bool is_complete = received.find("\r\n\r\n") != std::string_view::npos;
    hold(is_complete ? 0 : site_.limits.largest_head + field_overhead * std::ranges::count(received, '\n'));
    wait_at_most(site_.limits.longest_wait);
    boost::beast::http::async_read_header(stream_, buffer_, *parser_, [self = self()](const Code& error, std::size_t) {
      if (error) return self->not_read(error);
      if (self->hides_its_end())
        return self->refuse(
            problem(400, "Transfer-Encoding not supported", "Only Transfer-Encoding: chunked is supported."));
      self->take_head();
    });
  }

  /// Beast adds trailers to the headers, where they could pass for those that only a proxy may set.
  void take_head() {
    auto& head = parser_->get();
    last_ = !head.keep_alive();
    const bool expects_continue = boost::beast::iequals(head[Field::expect], "100-continue");
    for (const auto& header : head) {
      auto& value = headers_[lower_case(std::string(header.name_string()))];
      value += (value.empty() ? "" : ", ") + std::string(header.value());
    }
    head.clear();
    hold(parser_->content_length().value_or(parser_->chunked() ? site_.limits.largest_body + buffer_.max_size() : 0));
    if (expects_continue) return ask_for_body();
    read_body();
  }

  /// Beast takes a body in an encoding that it does not know for the next request. What stands before this server may
  /// have let it pass as a body, with headers that only it may set. (Beast itself refuses `chunked` beside a length.)
  bool hides_its_end() const {
    const auto& head = parser_->get();
    return std::any_of(head.begin(), head.end(), [](const auto& header) {
      return header.name() == Field::transfer_encoding && !boost::beast::iequals(header.value(), "chunked");
    });
  }

  void ask_for_body() {
    static constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    boost::asio::async_write(stream_, boost::asio::buffer(go_on), [self = self()](const Code& error, std::size_t) {
      if (!error) self->read_body();
    });
  }

  void read_body() {
    boost::beast::http::async_read(stream_, buffer_, *parser_, [self = self()](const Code& error, std::size_t) {
      if (error) return self->not_read(error);
      self->timer_.cancel();
      self->site_.crowd.work_for(*self);
      self->serve();
    });
  }

  /// Tells who has begun a request which limit it has met.
  void not_read(const Code& error) {
    using boost::beast::http::error::body_limit;
    using boost::beast::http::error::header_limit;
    const bool begun = parser_->got_some() || buffer_.size() > 0;
    if (error == header_limit || error == boost::beast::http::error::buffer_overflow)
      return refuse(
          problem(431, "Request headers too large",
                  "The URL and headers are limited to " + std::to_string(site_.limits.largest_head) +
                      " bytes, and so are the trailers and the first line of each chunk."));
    if (error == body_limit)
      return refuse(problem(413, "Request body too large",
                            "The body is limited to " + std::to_string(site_.limits.largest_body) + " bytes."));
    if (late_ && begun)
      return refuse(
          problem(408, "Request timeout",
                  "The complete request must arrive within " + duration_text(site_.limits.longest_wait) + "."));
    const bool gone = error == boost::beast::http::error::end_of_stream ||
                      error == boost::beast::http::error::partial_message ||
                      error.category() != make_error_code(body_limit).category();
    if (!gone) refuse(problem(400, "This is not HTTP/1.1", error.message()));
  }

  void refuse(Response response) {
    last_ = true;
    write(std::move(response));
  }

  void serve() {
    auto& from = parser_->get();
    from.clear();  // the trailers
    Request request;
    request.method = std::string(from.method_string());
    request.peer = peer_;
    request.headers = std::exchange(headers_, {});
    request.body = std::move(from.body());
    Response refusal;
    request.arrived = std::chrono::steady_clock::now();
    const auto* route = site_.routes.find({from.target().data(), from.target().size()}, request, refusal);
    if ((route == nullptr || !route->is_probe) && !site_.rate.allows(peer_, request.arrived)) return write(too_many());
    if (route == nullptr) return write(std::move(refusal));
    if (!route->chunks) return enqueue(*route, std::move(request));
    if (site_.streams >= site_.limits.most_streams)
      return write(problem(503, "Too many streams", "Close another open page first."));
    begin_stream(*route, std::move(request));
  }

  Response too_many() const {
    auto said = problem(429, "Too many requests",
                        "One address may make " + std::to_string(site_.limits.requests_per_second) + " a second.");
    said.headers["Retry-After"] = "1";
    return said;
  }

  static Response answer(Site& site, const Route& route, const Request& request) {
    try {
      auto refused = site.guard ? site.guard(request) : std::nullopt;
      return refused ? std::move(*refused) : route.handler(request);
    } catch (...) {  // not even what handlers do about errors has worked: no memory, most likely
      return problem(500, "Internal server error", "The cause is unknown.");
    }
  }

  static Response overloaded() {
    static const auto refusal = [] {
      auto response = problem(503, "Service unavailable", "The service is overloaded. Nothing was changed; send the same request again.");
      response.headers["Retry-After"] = "1";
      return response;
    }();
    return refusal;
  }

  /// A client that has only closed its sending side looks like one that has left, so it gets a moment to be served.
  static bool is_abandoned(int socket, RequestQueue::Time arrived) {
    constexpr std::chrono::milliseconds grace{100};
    pollfd watched{.fd = socket, .events = POLLRDHUP, .revents = 0};
    return std::chrono::steady_clock::now() > arrived + grace && ::poll(&watched, 1, 0) > 0;
  }

  /// Has a worker find the answer when the route's queue allows it, and writes that answer or the refusal.
  void enqueue(const Route& route, Request request) {
    using Turn = RequestQueue::Turn;
    const auto deadline = request.arrived + site_.limits.max_queue_time;
    const auto bytes = request.body.size() + request.path.size() + memory_of(request.headers) + memory_of(request.query);
    const auto has_left = std::bind_front(is_abandoned, socket().native_handle(), request.arrived);
    request.is_abandoned = has_left;
    auto finish = [self = self(), guard = boost::asio::make_work_guard(site_.io), &route,
                   request = std::move(request)](Turn turn) mutable {
      auto& site = self->site_;
      request.has_waited = turn != Turn::at_once;
      const bool is_refused = turn == Turn::refused;
      auto found = is_refused ? overloaded() : answer(site, route, request);
      boost::asio::post(site.io, [self = std::move(self), &route, is_refused, found = std::move(found)]() mutable {
        if (is_refused) self->site_.on_overload(route);
        self->write(std::move(found));
      });
    };
    if (!route.queue->add({deadline, bytes, std::move(finish), has_left})) return;
    timer_.expires_at(deadline);
    timer_.async_wait([&route, deadline](const Code& error) {
      if (!error) route.queue->expire(deadline);
    });
  }

  template <class Message>
  void fill_head(Message& head, unsigned status, const std::string& content_type,
                 const std::map<std::string, std::string>& headers) {
    head.result(status);
    head.version(parser_->get().version());
    for (const auto& [name, value] : site_.always) head.set(name, value);
    for (const auto& [name, value] : headers) head.set(name, value);
    head.set(Field::content_type, content_type);
    last_ = last_ || site_.draining || site_.stopping;
    head.keep_alive(!last_);
  }

  void write(Response response) {
    answer_.emplace();
    fill_head(*answer_, static_cast<unsigned>(response.status), response.content_type, response.headers);
    if (response.status != 304) answer_->content_length(response.body.size());
    if (parser_->get().method() != boost::beast::http::verb::head) answer_->body() = std::move(response.body);
    parser_.reset();
    hold(answer_->body().size());
    wait_at_most(site_.limits.longest_wait);
    boost::beast::http::async_write(stream_, *answer_, [self = self()](const Code& error, std::size_t) {
      self->answer_.reset();
      if (error) return;
      if (self->last_) return self->part();
      self->await_request(self->site_.limits.idle_timeout);
    });
  }

  /// What a client still sends is taken, for a while: it would not see the answer if the connection broke at once.
  void part() {
    wait_at_most(std::chrono::seconds(2));
    if constexpr (has_tls)
      stream_.async_shutdown([self = self()](const Code&) { self->close_our_side(); });
    else
      close_our_side();
  }
  void close_our_side() {
    Code ignored;
    socket().shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
    drain();
  }
  void drain() {
    socket().async_read_some(boost::asio::buffer(rest_), [self = self()](const Code& error, std::size_t) {
      if (!error && !self->late_) self->drain();
    });
  }

  /// Runs `work` in a worker, and then `use` with its result in the connection's thread, which also gets its exception.
  void in_worker(auto work, auto use) {
    site_.pool.post([self = self(), guard = boost::asio::make_work_guard(site_.io), work, use]() mutable {
      auto result = std::async(std::launch::deferred, std::move(work));
      result.wait();
      boost::asio::post(guard.get_executor(),
                        [self = std::move(self), use, result = std::move(result)]() mutable { use(result.get()); });
    });
  }

  void begin_stream(const Route& route, Request request) {
    ++site_.streams;
    streaming_ = std::shared_ptr<void>(nullptr, [&site = site_](void*) { --site.streams; });
    const auto open = [this, &route, request = std::move(request)] {
      auto refused = site_.guard ? site_.guard(request) : std::nullopt;
      if (!refused) next_ = route.chunks(request);
      return refused;
    };
    in_worker(open, [this, &route](std::optional<Response> refused) {
      if (!refused) return write_stream_head(route);
      streaming_.reset();
      write(std::move(*refused));
    });
  }

  void write_stream_head(const Route& route) {
    last_ = true;
    fill_head(stream_head_, 200, route.content_type, {{"Cache-Control", "no-store"}});
    stream_head_.chunked(true);
    wait_at_most(site_.limits.longest_wait);
    stream_head_writer_.emplace(stream_head_);
    boost::beast::http::async_write_header(stream_, *stream_head_writer_,
                                           [self = self()](const Code& error, std::size_t) {
                                             if (!error) self->next_piece();
                                           });
  }

  void next_piece() {
    timer_.cancel();
    site_.crowd.work_for(*this);
    if (site_.stopping) return;
    in_worker(std::ref(next_), [this](std::string piece) { write_piece(std::move(piece)); });
  }

  void write_piece(std::string piece) {
    if (piece.empty()) return next_piece();
    piece_ = std::move(piece);
    site_.crowd.wait_for(*this, piece_.size());
    wait_at_most(site_.limits.longest_wait);
    boost::asio::async_write(stream_, boost::beast::http::make_chunk(boost::asio::buffer(piece_)),
                             [self = self()](const Code& error, std::size_t) {
                               if (!error) self->next_piece();
                             });
  }

  Site& site_;
  Stream stream_;
  boost::asio::steady_timer timer_;
  const std::string peer_;
  boost::beast::flat_buffer buffer_{site_.limits.largest_head};  ///< Beast has no limit for trailers and chunk lines
  std::map<std::string, std::string> headers_;
  std::optional<Parser> parser_;
  std::optional<boost::beast::http::response<boost::beast::http::string_body>> answer_;
  bool late_ = false;  ///< the time was over before what was under way
  bool last_ = false;  ///< the connection ends with this answer
  std::array<char, 1024> rest_{};

  boost::beast::http::response<boost::beast::http::empty_body> stream_head_;
  std::optional<boost::beast::http::response_serializer<boost::beast::http::empty_body>> stream_head_writer_;
  std::function<std::string()> next_;
  std::shared_ptr<void> streaming_;  ///< counts among the streams
  std::string piece_;
};

}  // namespace quadrille::http
