# The node binary and the libraries it needs, and nothing else: no shell, no npm, no packages.
FROM node:26-slim AS node
RUN set -eu; mkdir -p /out/tmp /data /cluster; chmod 1777 /out/tmp; cp --parents /usr/local/bin/node /out; \
    ldd /usr/local/bin/node | grep -o '/[^ ]*' | xargs -I{} cp -L --parents {} /out

FROM scratch
# `make image` adds the version, the commit and the address of the repository.
LABEL org.opencontainers.image.title=replicated-log org.opencontainers.image.licenses=MIT
COPY --from=node /out /
# The places of volumes for DATA_DIR and CLUSTER_TOKEN_FILE; a new volume gets this owner.
COPY --from=node --chown=1000:1000 /data /data
COPY --from=node --chown=1000:1000 /cluster /cluster
COPY LICENSE package.json /app/
COPY deploy/image /app/deploy/image
COPY deploy/image/replicated-log /usr/local/bin/
COPY src /app/src
WORKDIR /app
USER 1000:1000
ENV PATH=/usr/local/bin NODE_ENV=production HOST=0.0.0.0 PORT=8080
# Memory in huge pages: batches of messages are appended a third faster, and large logs open faster.
ENV GLIBC_TUNABLES=glibc.malloc.hugetlb=1
EXPOSE 8080
# Healthy is ready, which means that the node has the log; deploy/image/not-ready.ts has the two exceptions: a task of
# a swarm, and a node that waits 5 s for its first contact, for which the time-out leaves room.
# Opening and copying a large log takes minutes; the first success ends the start period. deploy/image.sh adds
# `--start-interval`, with which older versions of Docker would build nothing.
# The certificate is for the name that other nodes call, and not for the address that is called here.
HEALTHCHECK --interval=5s --timeout=10s --start-period=30m --retries=3 CMD ["node", "-e", \
  "const { PORT: port, TLS_CERT_FILE: tls } = process.env; \
  require(tls ? 'https' : 'http').get({ port, path: '/readyz', rejectUnauthorized: false }, \
  (r) => r.statusCode === 200 ? process.exit() : import('/app/deploy/image/not-ready.ts')).on('error', () => process.exit(1))"]
STOPSIGNAL SIGTERM
# The command `replicated-log`, of which node runs the TypeScript sources: `--help` lists what else the image does. Options of
# node and paths of programs go to node.
ENTRYPOINT ["node", "deploy/image/entrypoint.ts"]
CMD ["master"]
