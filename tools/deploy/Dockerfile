# An image with one server: etcd, zookeeper or broker. Build it in the repository's root:
#
#   docker build -t coterie-etcd --build-arg SERVER=etcd -f tools/deploy/Dockerfile .
FROM node:24-slim AS build
WORKDIR /source
COPY . .
RUN npm run --silent pack
ARG SERVER
WORKDIR /coterie
RUN npm install --omit=dev --no-audit --no-fund /source/out/packages/coterie-${SERVER}-[0-9]*.tgz
# ENTRYPOINT cannot use a build argument.
RUN ln -s node_modules/.bin/coterie-${SERVER} server

FROM node:24-slim
COPY --from=build /coterie /coterie
# A new volume gets the owner of the folder where it is mounted.
RUN mkdir /data && chown node:node /data
USER node
WORKDIR /data
ENTRYPOINT ["/coterie/server"]
