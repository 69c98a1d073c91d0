# hearsayd as a container. The folder of the build is the one that `npm run pack` fills: docs/deployment.md has the commands.
# Pass the cluster's key in HEARSAY_MEMBERLIST_ENCRYPTION_KEY when you run it. Without one, other members cannot reach it.

FROM node:26-trixie-slim AS install
WORKDIR /opt/hearsay
COPY hearsay-daemon-*.tgz /packages/
RUN npm install --omit=dev --ignore-scripts --no-audit --no-fund /packages/*.tgz && npm cache clean --force

FROM node:26-trixie-slim
COPY --from=install /opt/hearsay /opt/hearsay
# A directory for what outlives a restart, which a volume takes over with its owner.
RUN ln -s /opt/hearsay/node_modules/.bin/hearsay /opt/hearsay/node_modules/.bin/hearsayd /usr/local/bin/ \
 && install -d -o 1000 -g 1000 -m 0700 /var/lib/hearsay
VOLUME /var/lib/hearsay
# Within a container, only the container itself could reach loopback.
ENV NODE_ENV=production \
    HEARSAY_DATA_DIR=/var/lib/hearsay \
    HEARSAY_SERVER_HTTP_LISTEN_ADDRESS=0.0.0.0 \
    HEARSAY_SERVER_HTTP_LISTEN_PORT=8080
# By number, so that Kubernetes can tell that it is not root.
USER 1000:1000
EXPOSE 7946/tcp 7946/udp 8080/tcp
HEALTHCHECK --interval=10s --timeout=3s --start-period=20s \
  CMD ["node", "-e", "fetch(`http://127.0.0.1:${process.env.HEARSAY_SERVER_HTTP_LISTEN_PORT}/live`).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
ENTRYPOINT ["hearsayd"]
