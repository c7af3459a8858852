# The image of a node and of the command line. From the root of the repository:
#
#   docker build --file cluster/container/Dockerfile --tag trivet:0.5.0 .

FROM rust:1-bookworm AS build
RUN apt-get update && apt-get install --yes --no-install-recommends clang libclang-dev libssl-dev pkg-config zlib1g-dev
WORKDIR /source
COPY . .
ENV XDG_CACHE_HOME=/cache
RUN --mount=type=cache,target=/cache --mount=type=cache,target=/usr/local/cargo/registry \
    bash -ec '. cluster/lib.sh; with_kafka; find_or_build_trivet; kafka_notices >/notices; strip --strip-debug -o /trivet "$TRIVET_BIN"'

FROM debian:bookworm-slim
# Backups to S3 need the public authorities, and health checks need curl. A new volume gets the owner of its directory.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl libssl3 libstdc++6 zlib1g \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --create-home --shell /usr/sbin/nologin trivet \
    && install -d -o trivet -g trivet -m 700 /var/lib/trivet /var/backups/trivet /etc/trivet/ca /etc/trivet/tls
COPY --from=build /trivet /usr/bin/trivet
COPY LICENSE /usr/share/doc/trivet/copyright
COPY --from=build /notices /usr/share/doc/trivet/copyright.librdkafka
# A number, so that Kubernetes can verify that the user is not root.
USER 10001:10001
EXPOSE 7401 7501
ENTRYPOINT ["trivet"]
CMD ["--help"]
