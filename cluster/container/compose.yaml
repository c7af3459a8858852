# Three nodes on one machine, with TLS and authentication from the first start. See docs/operate/deploy.md.
name: trivet

x-container: &container
  image: trivet:0.7.0
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  depends_on:
    certificates: { condition: service_completed_successfully }
  restart: unless-stopped
  # A node that stops transfers its leaderships and completes the calls in flight.
  stop_grace_period: 60s
  # Without a limit, each of the three nodes would plan with three quarters of the machine's memory.
  mem_limit: 2g
  environment:
    TRIVET_DATA: /var/lib/trivet
    TRIVET_LISTEN: 0.0.0.0:7401
    TRIVET_HTTP: 0.0.0.0:7501
    TRIVET_FOUND: 1=node1:7401,2=node2:7401,3=node3:7401
    # For commands in the container. The certificate of a node counts as admin.
    TRIVET_ENDPOINTS: node1:7401,node2:7401,node3:7401
    TRIVET_CERT: /etc/trivet/tls
  healthcheck:
    test: [CMD, curl, --fail, --silent, --noproxy, "*", "http://localhost:7501/readyz"]
    interval: 5s
    timeout: 3s
    start_period: 60s

services:
  # Creates the authority once, and a new certificate for the nodes at every run. No node can read the authority's key.
  certificates:
    <<: *container
    build: { context: ../.., dockerfile: cluster/container/Dockerfile }
    network_mode: none
    entrypoint: [sh, -ec]
    command:
      - |
        test -e /etc/trivet/ca/ca.key || trivet cert ca --out /etc/trivet/ca
        trivet cert node --ca /etc/trivet/ca --out /etc/trivet/tls --force \
          --host node1 --host node2 --host node3 --host localhost
    volumes: ["ca:/etc/trivet/ca", "tls:/etc/trivet/tls"]

  node1:
    <<: *node
    command: [serve, --id, "1", --advertise, "node1:7401", --tls, /etc/trivet/tls]
    ports: ["127.0.0.1:7401:7401", "127.0.0.1:7501:7501"]
    volumes: ["data1:/var/lib/trivet", "tls:/etc/trivet/tls:ro"]

  node2:
    <<: *node
    command: [serve, --id, "2", --advertise, "node2:7401", --tls, /etc/trivet/tls]
    ports: ["127.0.0.1:7402:7401", "127.0.0.1:7502:7501"]
    volumes: ["data2:/var/lib/trivet", "tls:/etc/trivet/tls:ro"]

  node3:
    <<: *node
    command: [serve, --id, "3", --advertise, "node3:7401", --tls, /etc/trivet/tls]
    ports: ["127.0.0.1:7403:7401", "127.0.0.1:7503:7501"]
    volumes: ["data3:/var/lib/trivet", "tls:/etc/trivet/tls:ro"]

volumes:
  ca:
  tls:
  data1:
  data2:
  data3:
