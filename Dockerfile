# syntax=docker/dockerfile:1.14
# One image for every process. The command selects the process, as in docker-compose.yml.
# --chmod lets the image's user read files from a clone that was made with a strict umask.

# Debian, not Alpine: Temporal's native module is linked against glibc.
FROM node:24.21.0-bookworm-slim AS build
WORKDIR /app
COPY --chmod=u=rwX,go=rX package.json package-lock.json ./
# The native binaries come as packages, so no install script is needed.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY --chmod=u=rwX,go=rX tsconfig.json ./
COPY --chmod=u=rwX,go=rX src ./src
COPY --chmod=u=rwX,go=rX scripts ./scripts
COPY --chmod=u=rwX,go=rX bin ./bin
RUN npm run build
# Collects only the files that production loads.
RUN node --import=tsx scripts/image-files.ts image

FROM node:24.21.0-bookworm-slim
# Node has its own root certificates, but the worker's native Temporal client reads the system's.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates \
 && rm -rf /var/lib/apt/lists/*
ENV NODE_ENV=production \
    HOST=0.0.0.0
# For `npx order-saga`, which must not write to a read-only root or ask the registry for a newer npm.
ENV NPM_CONFIG_CACHE=/tmp/.npm \
    NPM_CONFIG_UPDATE_NOTIFIER=false
WORKDIR /app
# Root owns the files, so a process cannot rewrite its own code.
COPY --from=build /app/image ./
COPY --chmod=u=rwX,go=rX LICENSE ./
COPY --chmod=u=rwX,go=rX migrations ./migrations
COPY --chmod=u=rwX,go=rX deploy/app ./deploy/app
# The user `node`, by number, because an orchestrator cannot verify that a name is not root.
USER 1000:1000
CMD ["node", "dist/api/server.js"]
