# An image with all packages and the demo. For production, tools/deploy/Dockerfile has the server alone.
# Build it in the repository's root:
#
#   docker build -t coterie -f apps/cluster/deploy/Dockerfile .
FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN npm run --silent pack
WORKDIR /coterie
RUN npm install --omit=dev --no-audit --no-fund /source/out/packages/coterie-[0-9]*.tgz

FROM node:26-slim
COPY --from=build /coterie /coterie
ENV PATH=/coterie/node_modules/.bin:$PATH
# A new volume gets the owner of the folder where it is mounted.
RUN mkdir /data /keys && chown node:node /data /keys
# This is the user `node`. Kubernetes can verify runAsNonRoot only for a number.
USER 1000
# The HTTP API, and the links between nodes.
EXPOSE 7101 7201
ENTRYPOINT ["coterie"]
