# An image with one server: Coterie's own, etcd, zookeeper or broker. Build it in the repository's root:
#
#   docker build -t coterie-server -f tools/deploy/Dockerfile .
#   docker build -t coterie-etcd --build-arg SERVER=etcd -f tools/deploy/Dockerfile .
FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN npm run --silent pack
ARG SERVER=server
WORKDIR /coterie
RUN npm install --omit=dev --no-audit --no-fund /source/out/packages/coterie-${SERVER}-[0-9]*.tgz
# ENTRYPOINT cannot use a build argument.
RUN ln -s node_modules/.bin/coterie-${SERVER} server
# The manual's commands, such as `coterie status`, also work in the container.
RUN if [ "${SERVER}" = server ]; then ln -s coterie-server node_modules/.bin/coterie; fi

FROM node:26-slim
COPY --from=build /coterie /coterie
ENV PATH=/coterie/node_modules/.bin:$PATH
# A new volume gets the owner of the folder where it is mounted.
RUN mkdir /data && chown node:node /data
# This is the user `node`. Kubernetes can verify runAsNonRoot only for a number.
USER 1000
WORKDIR /data
ENTRYPOINT ["/coterie/server"]
