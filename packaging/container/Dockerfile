# All of Columba's servers and tools, from their Debian packages. The context is the root of the source tree.
FROM mambaorg/micromamba:2.9.0 AS micromamba
FROM maven:3.10-eclipse-temurin-25 AS maven

# Debian's own toolchains are too old. These two also run the relay and the web chat.
FROM debian:13-slim AS runtimes
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY packaging/toolchains /source/packaging/
ENV PATH=/opt/toolchains/bin:$PATH
RUN /source/packaging/toolchains /opt/toolchains python node

FROM runtimes AS tools
RUN /source/packaging/toolchains /opt/toolchains gcc cmake
COPY packaging/debian/control /source/packaging/debian/
RUN apt-get update && \
    apt-get build-dep -y --no-install-recommends /source/packaging && \
    apt-get install -y --no-install-recommends ccache

FROM tools AS build
COPY . /source
ENV CCACHE_DIR=/root/.cache/ccache npm_config_cache=/root/.cache/npm
RUN --mount=type=cache,id=columba,target=/root/.cache,sharing=locked \
    DEB_BUILD_OPTIONS=noautodbgsym /source/packaging/debs --all /debs

# The next three stages are for packaging/release, and the image does not need them.
FROM tools AS language-tools
RUN /source/packaging/toolchains /opt/toolchains java
COPY --from=maven /usr/share/maven /opt/maven
ENV PATH=/opt/maven/bin:$PATH

FROM language-tools AS languages
COPY --from=build /source /source
ENV CCACHE_DIR=/root/.cache/ccache npm_config_cache=/root/.cache/npm MAVEN_OPTS=-Dmaven.repo.local=/root/.cache/maven
RUN --mount=type=cache,id=columba,target=/root/.cache,sharing=locked \
    /source/packaging/language-packages /packages

FROM scratch AS release
COPY --from=build /debs /debian
COPY --from=languages /packages /

# The health checks and the Helm chart's jobs need curl. Existing volumes and the chart have the id 999.
FROM debian:13-slim
RUN --mount=from=build,source=/debs,target=/debs \
    groupadd --system --gid 999 columba && \
    useradd --system --uid 999 --gid columba --home-dir /var/lib/columba --shell /usr/sbin/nologin columba && \
    apt-get update && \
    apt-get install -y --no-install-recommends ca-certificates curl openssl systemd-standalone-sysusers \
        /debs/columba-*.deb /debs/libcolumba1_*.deb && \
    rm -rf /var/lib/apt/lists/* && \
    install -d -o columba -g columba -m 700 /var/lib/columba
COPY --from=runtimes /opt/toolchains /opt/toolchains
ENV PATH=/opt/toolchains/bin:$PATH
COPY packaging/container/entrypoint /usr/local/bin/entrypoint
USER columba
EXPOSE 7411/tcp 7411/udp 7480/tcp 8080/tcp 8090/tcp
ENTRYPOINT ["entrypoint"]
CMD ["node"]
