# Three nodes that found one cluster, on one machine and its loopback ports 7480, 7490 and 7500:
#
#   mkdir -m 0700 secrets
#   dmcheck cluster-secret create --out secrets/cluster.secret --operator-token-out secrets/operator.token
#   sudo chown 65532 secrets/*
#   docker compose -f compose-three.yml up -d
#   docker compose -f compose-three.yml exec a dmcheck node list
name: dmcheck-three
x-node: &node
  image: ${DMCHECK_IMAGE:-localhost/dmcheck:latest}
  command:
    - start
    - --expect=3
    - --join=a:7481,b:7481,c:7481
    - --cluster-secret-file=/run/secrets/cluster.secret
    - --operator-token-file=/run/secrets/operator.token
    - --peer=0.0.0.0:7481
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
    environment: {DMCHECK_NAME: a, DMCHECK_ADVERTISE: a, DMCHECK_TOKEN_FILE: /run/secrets/operator.token}
    ports: ["127.0.0.1:7480:7480"]
    volumes: [a:/data]
  b:
    <<: *node
    environment: {DMCHECK_NAME: b, DMCHECK_ADVERTISE: b, DMCHECK_TOKEN_FILE: /run/secrets/operator.token}
    ports: ["127.0.0.1:7490:7480"]
    volumes: [b:/data]
  c:
    <<: *node
    environment: {DMCHECK_NAME: c, DMCHECK_ADVERTISE: c, DMCHECK_TOKEN_FILE: /run/secrets/operator.token}
    ports: ["127.0.0.1:7500:7480"]
    volumes: [c:/data]
secrets:
  cluster.secret: {file: ./secrets/cluster.secret}
  operator.token: {file: ./secrets/operator.token}
volumes:
  a:
  b:
  c:
