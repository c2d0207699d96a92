# The Kobe operator and CLI. BASE needs Node.js 26, npm, a shell and tar.
ARG BASE=node:26-alpine

FROM ${BASE} AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
RUN node scripts/build.ts

FROM ${BASE} AS runtime
# The version that the tests use. `none` leaves Helm out, and with it charts as addons.
ARG HELM_VERSION=4.1.4
ARG HELM_MIRROR=https://get.helm.sh
COPY scripts/image/fetch-helm.ts /tmp/fetch-helm.mts
RUN command -v helm || NODE_USE_ENV_PROXY=1 node /tmp/fetch-helm.mts "${HELM_VERSION}" "${HELM_MIRROR}" /usr/local/bin
COPY package.json LICENSE NOTICE /opt/kobe/
COPY bin /opt/kobe/bin
# `--containers` derives the name of the node image from these files, and builds it from them.
COPY deploy/node-image /opt/kobe/deploy/node-image
COPY --from=build /build/dist /opt/kobe/dist
RUN chmod -R a+rX /opt/kobe \
 && ln -s /opt/kobe/bin/kobe.js /usr/local/bin/kobe \
 && rm -rf /root/.npm /tmp/* /opt/yarn* /usr/local/include /usr/local/lib/node_modules \
      /usr/local/bin/npm /usr/local/bin/npx /usr/local/bin/corepack /usr/local/bin/yarn*

# One layer, so that what was removed from the base takes no space.
FROM scratch
COPY --from=runtime / /
LABEL org.opencontainers.image.title=kobe org.opencontainers.image.licenses=Apache-2.0
ENV PATH=/usr/local/bin:/usr/bin:/bin HOME=/tmp NODE_ENV=production
USER 65532:65532
WORKDIR /tmp
EXPOSE 7443
ENTRYPOINT ["kobe"]
CMD ["--help"]
