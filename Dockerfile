# Collects only the node binary and its shared libraries: the image has no shell, npm or packages.
FROM node:26-slim AS node
RUN set -eu; mkdir -p /out/tmp /data /cluster; chmod 1777 /out/tmp; cp --parents /usr/local/bin/node /out; \
    ldd /usr/local/bin/node | grep -o '/[^ ]*' | xargs -I{} cp -L --parents {} /out

# Builds Node's compile cache, so that a node does not strip types and compile at every start. A portable cache serves
# every uid. Where Node still keeps one cache per uid, it serves the image's user.
FROM node AS cache
COPY package.json /app/
COPY deploy/image /app/deploy/image
COPY src /app/src
WORKDIR /app
RUN install -d -o 1000 /compile-cache
USER 1000:1000
RUN set -eu; export NODE_COMPILE_CACHE=/compile-cache NODE_COMPILE_CACHE_PORTABLE=1; \
    node --import ./src/lib/server/runtime/start.ts --import ./src/lib/streams/gateway.ts deploy/image/entrypoint.ts --version; \
    chmod -R a+rX /compile-cache

FROM scratch
# `make image` adds labels for the version, the commit and the repository URL.
LABEL org.opencontainers.image.title=replicated-log org.opencontainers.image.licenses=MIT
COPY --from=node /out /
# Mount points for DATA_DIR and CLUSTER_TOKEN_FILE. A new volume inherits their owner.
COPY --from=node --chown=1000:1000 /data /data
COPY --from=node --chown=1000:1000 /cluster /cluster
COPY LICENSE package.json /app/
COPY deploy/image /app/deploy/image
COPY deploy/image/replicated-log /usr/local/bin/
COPY src /app/src
# The cache is code, so root owns it, like the sources. With other V8 flags or CPU features, Node ignores it.
COPY --from=cache --chown=0:0 /compile-cache /compile-cache
# NODE_COMPILE_CACHE_READONLY would make Node look for a cache per uid, and miss this one.
ENV NODE_COMPILE_CACHE=/compile-cache NODE_COMPILE_CACHE_PORTABLE=1
WORKDIR /app
USER 1000:1000
ENV PATH=/usr/local/bin NODE_ENV=production HOST=0.0.0.0 PORT=8080
# Huge pages make batch appends a third faster, and large logs open faster.
ENV GLIBC_TUNABLES=glibc.malloc.hugetlb=1
EXPOSE 8080
# The container is healthy when the node is ready, that is, caught up with the log. deploy/image/not-ready.ts adds two
# exceptions: a swarm task, and a node that has had no contact with the cluster for 5 s (the timeout allows for that
# wait).
# The start period is long because opening or replicating a large log takes minutes; the first success ends it.
# deploy/image.sh adds `--start-interval`, which would fail the build on older Docker versions.
# The certificate is not verified: it is issued for the name that other nodes use, not for localhost.
HEALTHCHECK --interval=5s --timeout=10s --start-period=30m --retries=3 CMD ["node", "-e", \
  "const { PORT: port, TLS_CERT_FILE: tls } = process.env; \
  require(tls ? 'https' : 'http').get({ port, path: '/readyz', rejectUnauthorized: false }, \
  (r) => r.statusCode === 200 ? process.exit() : import('/app/deploy/image/not-ready.ts')).on('error', () => process.exit(1))"]
STOPSIGNAL SIGTERM
# Runs the `replicated-log` CLI from its TypeScript sources; `--help` lists the commands. Node options and script paths
# are passed to node instead.
ENTRYPOINT ["node", "deploy/image/entrypoint.ts"]
CMD ["master"]
