# Three nodes that found one cluster, on one Linux machine and its ports 7480, 7490 and 7500:
#
#   mkdir -m 0700 secrets
#   dmcheck cluster-secret create --out secrets/cluster.secret --operator-token-out secrets/operator.token
#   sudo chown 65532 secrets/*
#   docker compose -f compose-three.yml up -d
#   docker compose -f compose-three.yml exec a dmcheck node list
#
# The nodes use the machine's own network, so that the addresses in invite links work outside the containers. They listen on
# loopback. For volunteers elsewhere, put NODE_ADDRESS=<this machine's IP address> into the file .env, and close the peer ports
# 7481, 7491 and 7501 in the firewall.
name: dmcheck-three
x-node: &node
  image: ${DMCHECK_IMAGE:-localhost/dmcheck:latest}
  command:
    - start
    - --expect=3
    - --join=${NODE_ADDRESS:-127.0.0.1}:7481,${NODE_ADDRESS:-127.0.0.1}:7491,${NODE_ADDRESS:-127.0.0.1}:7501
    - --cluster-secret-file=/run/secrets/cluster.secret
    - --operator-token-file=/run/secrets/operator.token
    - --advertise=${NODE_ADDRESS:-127.0.0.1}
    - --protect-pages
  network_mode: host
  secrets: [cluster.secret, operator.token]
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  ulimits: {nofile: 65536}
  # After "dmcheck node remove", stop that service yourself.
  restart: unless-stopped
  stop_grace_period: 45s
services:
  a:
    <<: *node
    environment:
      DMCHECK_NAME: a
      DMCHECK_HTTP: ${NODE_ADDRESS:-127.0.0.1}:7480
      DMCHECK_PEER: ${NODE_ADDRESS:-127.0.0.1}:7481
      DMCHECK_TOKEN_FILE: /run/secrets/operator.token
    volumes: [a:/data]
  b:
    <<: *node
    environment:
      DMCHECK_NAME: b
      DMCHECK_HTTP: ${NODE_ADDRESS:-127.0.0.1}:7490
      DMCHECK_PEER: ${NODE_ADDRESS:-127.0.0.1}:7491
      DMCHECK_TOKEN_FILE: /run/secrets/operator.token
    volumes: [b:/data]
  c:
    <<: *node
    environment:
      DMCHECK_NAME: c
      DMCHECK_HTTP: ${NODE_ADDRESS:-127.0.0.1}:7500
      DMCHECK_PEER: ${NODE_ADDRESS:-127.0.0.1}:7501
      DMCHECK_TOKEN_FILE: /run/secrets/operator.token
    volumes: [c:/data]
secrets:
  cluster.secret: {file: ./secrets/cluster.secret}
  operator.token: {file: ./secrets/operator.token}
volumes:
  a:
  b:
  c:
