# Everything from source on Debian 12. `docker build -f compose/Dockerfile .` at the root of the tree.
FROM debian:12-slim AS build
SHELL ["/bin/bash", "-euo", "pipefail", "-c"]
WORKDIR /source
COPY tools/setup/lib/ tools/setup/lib/
RUN . tools/setup/lib/setup.sh \
 && apt-get update -q \
 && DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${build_packages[@]}"
COPY . .
RUN cmake --preset release -DQUADRILLE_TESTS=OFF \
 && cmake --build --preset release \
 && mkdir /programs \
 && cp build/release/bin/quadrille* build/release/bin/shop-{order,payment,inventory,shipping} /programs/ \
 && strip /programs/*

FROM debian:12-slim
# What the programs are linked with (tests/install/compose/image_test.cpp compares), curl for the healthchecks, and Graphviz.
RUN apt-get update -q \
 && DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends \
      ca-certificates curl graphviz \
      libcpp-httplib0.11 libfmt9 libjemalloc2 libnats3.4 libpq5 libpqxx-6.4 libprometheus-cpp-core1.0 libprotobuf32 libspdlog1.10 \
      libssl3 libstdc++6 libuuid1 libyaml-cpp0.7 libzstd1 zlib1g \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --system --uid 10001 --no-create-home --shell /usr/sbin/nologin quadrille \
 && install -d -o 10001 /etc/nats-permissions
COPY --from=build /programs/ /usr/bin/
COPY migrations/ /usr/share/quadrille/migrations/
COPY contracts/ /usr/share/quadrille/contracts/
COPY compose/entrypoint compose/prepare /usr/lib/quadrille/
ENV QUADRILLE_MIGRATIONS=/usr/share/quadrille/migrations
USER 10001
ENTRYPOINT ["/usr/lib/quadrille/entrypoint"]
