# The Kobe operator and CLI. BASE needs Node.js 24, npm and a shell, and for charts as addons also Helm or apk.
ARG BASE=node:24-alpine

FROM ${BASE} AS build
RUN if ! command -v helm && command -v apk; then apk add --no-cache helm; fi
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
RUN node scripts/build.ts \
 && npm prune --omit=dev --omit=optional --ignore-scripts --no-audit --no-fund \
 && mkdir -p /opt/kobe \
 && mv bin dist node_modules package.json LICENSE NOTICE /opt/kobe
WORKDIR /opt/kobe
# Types and source maps are most of the dependencies' size, and Node.js loads none of them.
RUN rm -rf node_modules/@types \
 && find . -type f \( -name '*.ts' -o -name '*.[cm]ts' -o -name '*.map' -o -name '*.bare' \) -exec rm {} + \
 && chmod -R a+rX . \
 && ln -s /opt/kobe/bin/kobe.js /usr/local/bin/kobe \
 && rm -rf /build /root/.npm /tmp/* /opt/yarn* /usr/local/include /usr/local/lib/node_modules \
      /usr/local/bin/npm /usr/local/bin/npx /usr/local/bin/corepack /usr/local/bin/yarn*

# One layer, so that what was removed from the base takes no space.
FROM scratch
COPY --from=build / /
LABEL org.opencontainers.image.title=kobe org.opencontainers.image.licenses=Apache-2.0
ENV PATH=/usr/local/bin:/usr/bin:/bin HOME=/tmp NODE_ENV=production
USER 65532:65532
WORKDIR /tmp
EXPOSE 7443
ENTRYPOINT ["kobe"]
CMD ["--help"]
