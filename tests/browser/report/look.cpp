#include "browser/report/look.hpp"

#include "browser/browser.hpp"

#include <httplib.h>

#include <mutex>
#include <thread>

namespace quadrille {
namespace {

std::string harness(const std::string& script, int width) {
  return "<!doctype html><meta charset=utf-8><link rel=icon href='data:,'><iframe id=report style='border:0' width=" +
         std::to_string(width) + R"( height=900></iframe><script>
const holder = document.getElementById('report');
let frame;
const settle = async () => {
  do await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
  while (frame?.document.querySelector('[aria-busy=true]'));
};
const page = () => frame.document;
const go = async (hash) => {
  const before = frame.location.href;
  frame.location.hash = hash;
  if (frame.location.href !== before) await new Promise((done) => frame.addEventListener('hashchange', done, {once: true}));
  await settle();
};
const press = async (key) => {
  const target = page().activeElement || page().body;
  target.dispatchEvent(new frame.KeyboardEvent('keydown', {key, bubbles: true, cancelable: true}));
  await settle();
};
const type = async (text) => {
  page().activeElement.value = text;
  page().activeElement.dispatchEvent(new frame.Event('input', {bubbles: true}));
  await settle();
};
window.answered = new Promise((resolve) => holder.onload = async () => {
  holder.onload = null;
  frame = holder.contentWindow;
  let answer;
  try { answer = await (async () => {)" +
         script + R"(})(); } catch (error) { answer = {failed: String(error)}; }
  resolve(JSON.stringify(answer));
});
holder.src = '/report.html';
</script>)";
}

/// httplib would compress a body with Brotli at its highest level, which takes seconds for each megabyte.
void send_uncompressed(const std::string& html, httplib::Response& response) {
  response.set_content_provider(html.size(), "text/html",
                                [&html](std::size_t at, std::size_t size, httplib::DataSink& sink) {
                                  return sink.write(html.data() + at, size);
                                });
}

class Server {
 public:
  Server(std::string page, std::string harness_page) {
    server_.Get(".*", [this, page = std::move(page), harness_page = std::move(harness_page)](
                          const httplib::Request& request, httplib::Response& response) {
      if (request.path == "/report.html") return send_uncompressed(page, response);
      if (request.path == "/harness.html") return send_uncompressed(harness_page, response);
      const std::lock_guard lock(mutex_);
      requests_.insert(request.path);
      response.status = 404;
    });
    port_ = server_.bind_to_any_port("127.0.0.1");
    thread_ = std::thread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();  // an earlier stop() would be lost
  }
  ~Server() {
    server_.stop();
    thread_.join();
  }
  [[nodiscard]] std::string url() const { return "http://127.0.0.1:" + std::to_string(port_) + "/harness.html"; }
  [[nodiscard]] std::set<std::string> requests() {
    const std::lock_guard lock(mutex_);
    return requests_;
  }

 private:
  httplib::Server server_;
  int port_ = 0;
  std::mutex mutex_;
  std::set<std::string> requests_;
  std::thread thread_;
};

}  // namespace

Look look_at(const std::string& page, const std::string& script, int width) {
  Server server(page, harness(script, width));
  Browser browser;
  browser.resize(1400, 1000, false);
  browser.open(server.url());
  Look look;
  look.answer = nlohmann::json::parse(browser.evaluate("answered").get<std::string>());
  for (const auto& complaint : browser.complaints()) look.console += complaint + "\n";
  look.requests = server.requests();
  return look;
}

}  // namespace quadrille
