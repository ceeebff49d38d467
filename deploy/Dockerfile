# From the root of the repository:
#   docker build -f deploy/Dockerfile --build-arg TANDEM_COMMIT=$(git rev-parse HEAD) -t tandem .

FROM node:26-trixie-slim AS build
WORKDIR /src
COPY . .
ARG TANDEM_COMMIT
RUN npm run package \
 && npm install --global --prefix /opt/tandem --ignore-scripts --no-audit --no-fund ./dist/tandem-ha-*.tgz

FROM debian:trixie-slim
LABEL org.opencontainers.image.title="Tandem" org.opencontainers.image.licenses="Apache-2.0"
# The C library's allocator keeps most of what a rule gives up, which leaves no room for the next peak. jemalloc returns it.
# Node needs libatomic.
RUN apt-get update && apt-get install --yes --no-install-recommends libatomic1 libjemalloc2 \
 && rm -rf /var/lib/apt/lists/*
ENV LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=background_thread:true
RUN groupadd --gid 65532 tandem \
 && useradd --uid 65532 --gid 65532 --key UID_MAX=65532 --no-log-init --home-dir /var/lib/tandem \
      --shell /usr/sbin/nologin tandem \
 && install -d -o 65532 -g 65532 /var/lib/tandem
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /opt/tandem /usr/local
COPY --chmod=755 deploy/healthcheck.mjs /usr/local/lib/healthcheck.mjs

# Every command, also under "docker exec", finds tandem.yaml and alertmanager.yml in the working directory.
WORKDIR /etc/tandem
ENV TANDEM_STORAGE_PATH=/var/lib/tandem
# A published port does not lead to the container's loopback. A listen address in a flag, a variable or the file wins.
ENV TANDEM_DEFAULT_LISTEN_HOST=*
USER 65532:65532
VOLUME /var/lib/tandem
# up, ingest, dedup, rollup, forward, console, alerts
EXPOSE 9460 9461 9462 9463 9464 9465 9093
HEALTHCHECK --interval=15s --timeout=10s --start-period=60s CMD ["node", "/usr/local/lib/healthcheck.mjs"]
ENTRYPOINT ["tandem"]
CMD ["up"]
