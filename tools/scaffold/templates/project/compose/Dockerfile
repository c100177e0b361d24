# Every participant in one image. `docker build -f compose/Dockerfile .` in the project's folder.
# Debian is the release that the packages are built on.
FROM debian:@debian@-slim AS build
COPY compose/packages/ /packages/
RUN apt-get update -q \
 && apt-get install -q -y --no-install-recommends /packages/*.deb g++ cmake ninja-build libgtest-dev libgmock-dev postgresql
COPY . /source
RUN cmake -S /source -B /build -G Ninja -DCMAKE_BUILD_TYPE=Release \
 && ninja -C /build \
 && ctest --test-dir /build --output-on-failure

FROM debian:@debian@-slim
COPY compose/packages/ /packages/
# The CLI package installs the libraries that participants link, except the allocator and libcurl, which comes with curl.
RUN apt-get update -q \
 && apt-get install -q -y --no-install-recommends /packages/quadrille_*.deb ca-certificates curl libjemalloc2 openssl \
 && rm -rf /var/lib/apt/lists/* /packages \
 && useradd --system --uid 10001 --no-create-home --shell /usr/sbin/nologin service \
 && install -d -o 10001 -m 700 /srv/@project@/production
COPY --from=build /build/bin/ /usr/bin/
WORKDIR /srv/@project@
COPY contracts/ contracts/
COPY migrations/ migrations/
USER 10001
