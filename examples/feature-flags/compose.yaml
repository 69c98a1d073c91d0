# Three processes of the service, each in a container of its own. First `npx tsup --config tsup.bundle.js`, which puts the whole service
# into one file; an image of yours would have it in place of the mount. Then set CLUSTER_KEY and API_TOKEN, and `docker compose up`.

x-flags: &flags
  image: node:26-alpine
  init: true
  environment:
    CLUSTER_KEY: "${CLUSTER_KEY:?generate a key as README.md shows}"
    API_TOKEN: "${API_TOKEN:?generate a token as README.md shows}"
  volumes: ["./bundle:/app:ro"]
  # Time to leave: the others are told, and do not have to find out.
  stop_grace_period: 30s
  restart: unless-stopped

services:
  shop:
    <<: *flags
    command: node /app/flag-service.js --name shop --listen 0.0.0.0 --gossip 7946 --http 8080 --join dns+billing:7946 --join dns+mail:7946
    ports: ["127.0.0.1:8001:8080"]
  billing:
    <<: *flags
    command: node /app/flag-service.js --name billing --listen 0.0.0.0 --gossip 7946 --http 8080 --join dns+shop:7946 --join dns+mail:7946
    ports: ["127.0.0.1:8002:8080"]
  mail:
    <<: *flags
    command: node /app/flag-service.js --name mail --listen 0.0.0.0 --gossip 7946 --http 8080 --join dns+shop:7946 --join dns+billing:7946
    ports: ["127.0.0.1:8003:8080"]
