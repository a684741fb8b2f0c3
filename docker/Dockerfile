# Builds the images where the public registries can be reached:
#   docker build -f docker/Dockerfile -t etcd-swift .
#   docker build -f docker/Dockerfile -t etcd-swift:compat --target compat .
# It builds for the processor of the machine, amd64 or arm64. For the other one use `make dist ARCH=…`: an emulated compiler takes many hours.
# To label it with the version, as `make image` and `make dist` do: --label org.opencontainers.image.version=$(Sources/Scripts/version.sh)
# `make image` builds the same images from local executables, without any registry.
FROM swift:6.3-bookworm AS build
RUN apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends \
        binutils ca-certificates debian-archive-keyring
WORKDIR /source
# The C libraries are those of a release. Scripts are run with sh, because those of a zip file are not executable.
COPY Sources/Scripts/setup.sh Sources/Scripts/
RUN sh Sources/Scripts/setup.sh "for-$(dpkg --print-architecture)"
# Only what the compiler reads, so that no other change compiles anything again. .dockerignore leaves out the rest of Sources.
COPY Package.swift ./
COPY Sources Sources
RUN ETCD_BUILD_WITHOUT_TESTS=1 RELEASE_FOR="$(dpkg --print-architecture)" sh Sources/Scripts/release.sh etcd-suite && rm -rf .build/static-*
COPY docker/tree.sh docker/compat.sh docker/
RUN RELEASE_FOR="$(dpkg --print-architecture)" sh docker/tree.sh /image

FROM build AS compat-files
RUN RELEASE_FOR="$(dpkg --print-architecture)" sh docker/compat.sh /image

FROM scratch AS compat
COPY --from=compat-files /image /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
WORKDIR /var/lib/etcd/
EXPOSE 2379 2380
LABEL org.opencontainers.image.title="etcd-swift" \
      org.opencontainers.image.description="A drop-in etcd suite in Swift, in the place of the official and the bitnami image"
# No volume and no health check, as in the official image: process 1 may be a shell or a proxy.
CMD ["/usr/local/bin/etcd"]

# The last stage is the default.
FROM scratch
COPY --from=build /image /
ENV PATH=/usr/local/bin
USER 65532:65532
WORKDIR /etcd-data
VOLUME ["/etcd-data"]
EXPOSE 2379 2380
LABEL org.opencontainers.image.title="etcd-swift" \
      org.opencontainers.image.description="A drop-in etcd suite in Swift: etcd, etcdctl, etcdutl, etcd-discovery, etcd-proxy, etcd-backup, etcd-admin, etcd-confd, etcd-metad"
# Checks that the member is alive, not that there is a quorum: a member that waits for the others, or still reads its data, must not be restarted or
# hidden from them.
HEALTHCHECK --interval=3s --timeout=5s --start-period=30s --retries=9 CMD ["/usr/local/bin/etcd", "healthcheck"]
CMD ["/usr/local/bin/etcd"]
