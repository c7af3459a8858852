# The image of a node and of the command line. From the root of the repository:
#
#   docker build --file cluster/container/Dockerfile --tag trivet:0.7.0 .
#
# With `--build-context binary=DIRECTORY`, the image gets DIRECTORY/trivet, and nothing is compiled.

ARG BUILD_IMAGE=rust:1.100-bookworm
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
RUN apt-get update && apt-get install --yes --no-install-recommends clang libclang-dev libssl-dev pkg-config zlib1g-dev
WORKDIR /source
COPY . .
ENV XDG_CACHE_HOME=/cache
RUN --mount=type=cache,target=/cache --mount=type=cache,target=/usr/local/cargo/registry \
    bash -ec '. cluster/lib.sh; with_kafka; find_or_build_trivet; kafka_notices >/notices; strip --strip-debug -o /trivet "$TRIVET_BIN"'

FROM scratch AS binary
COPY --from=build /trivet /notices /

FROM ${BASE_IMAGE}
# Backups to S3 need the public authorities, and health checks need curl. A new volume gets the owner of its directory.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl libssl3 libstdc++6 zlib1g \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --create-home --shell /usr/sbin/nologin trivet \
    && install -d -o trivet -g trivet -m 700 /var/lib/trivet /var/backups/trivet /etc/trivet/ca /etc/trivet/tls
COPY LICENSE /usr/share/doc/trivet/copyright
# A binary that needs newer libraries fails here, not at its first start. Only a binary with Kafka has notices.
RUN --mount=type=bind,from=binary,target=/binary \
    install /binary/trivet /usr/bin/trivet && trivet --version \
    && if [ -f /binary/notices ]; then install -m 644 /binary/notices /usr/share/doc/trivet/copyright.librdkafka; fi
# A number, so that Kubernetes can verify that the user is not root.
USER 10001:10001
EXPOSE 7401 7501
ENTRYPOINT ["trivet"]
CMD ["--help"]
