# The node and the tools, from their Debian packages. The context is the root of the source tree.
FROM debian:12-slim AS build
COPY packaging/debian /source/packaging/debian
RUN apt-get update && apt-get build-dep -y --no-install-recommends /source/packaging
COPY . /source
RUN DEB_BUILD_OPTIONS=noautodbgsym /source/packaging/debs /debs

# The health checks and the Helm chart's jobs need curl.
FROM debian:12-slim
RUN --mount=from=build,source=/debs,target=/debs \
    apt-get update && \
    apt-get install -y --no-install-recommends ca-certificates curl systemd-standalone-sysusers \
        /debs/columba-gateway_*.deb \
        /debs/columba-node_*.deb /debs/columba-tools_*.deb /debs/libcolumba0_*.deb && \
    rm -rf /var/lib/apt/lists/* && \
    install -d -o columba -g columba -m 700 /var/lib/columba
COPY packaging/container/entrypoint /usr/local/bin/entrypoint
USER columba
EXPOSE 7411/tcp 7411/udp 7480/tcp
ENTRYPOINT ["entrypoint"]
CMD ["node"]
