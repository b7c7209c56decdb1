# One node behind Caddy, on a Linux machine whose ports 80 and 443 the domain name leads to:
#
#   echo DOMAIN=dm.example.org >.env
#   docker compose up -d
#   docker compose exec node dmcheck open
#
# Volunteers need an invite from the console. The node confirms their first results, so it must be able to reach Bluesky.
# Both use the machine's own network. Through published ports, Docker hides the addresses of some volunteers.
name: dmcheck
services:
  node:
    image: ${DMCHECK_IMAGE:-localhost/dmcheck:latest}
    network_mode: host
    environment:
      DMCHECK_NAME: node
      DMCHECK_PUBLIC_URL: https://${DOMAIN:?put DOMAIN=your.domain into the file .env}
      DMCHECK_HTTP: 127.0.0.1:7480
      DMCHECK_INSECURE_HTTP: "true"
      DMCHECK_TRUSTED_PROXY: 127.0.0.1
    volumes: [data:/data]
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    ulimits: {nofile: 65536}
    restart: unless-stopped
    stop_grace_period: 30s
  caddy:
    image: caddy:2
    network_mode: host
    environment:
      DOMAIN: ${DOMAIN}
    volumes: [./Caddyfile:/etc/caddy/Caddyfile:ro, certificates:/data]
    restart: unless-stopped
volumes:
  data:
  certificates:
