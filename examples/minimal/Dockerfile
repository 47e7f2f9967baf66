# The image of both kinds of node. Node runs TypeScript directly, so there is nothing to compile or install.
FROM node:26-slim
WORKDIR /app
COPY --chown=node package.json *.ts ./
USER node
# Other containers cannot reach the default, 127.0.0.1.
ENV HOST=0.0.0.0
CMD ["node", "master.ts"]
