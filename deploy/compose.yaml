# SPDX-License-Identifier: Apache-2.0
# Five nodes in three sites, each a container, on a network of their own. From the root of a checkout:
#
#   deploy/image
#   deploy/rhizome mesh init --hosts node-1,node-2,node-3,node-4,node-5 --sites north,south,east mesh
#   export RHIZOME_USER=$(id -u):$(id -g)     # the owner of ./mesh, which holds the nodes' keys
#   docker compose -f deploy/compose.yaml --project-directory . up -d
#
# Client ports are published only on the host's loopback, so they use plaintext, and
# you can allow clients without API keys:
#
#   export RHIZOME_OPERATOR_KEY=mesh/operator.key
#   printf 'kind: Mesh\nname: mesh\nspec: {clients: open}\n' > mesh/open.yaml
#   deploy/rhizome apply -f mesh/open.yaml
#
#   deploy/rhizome node ls                    # node-1; node-2 to node-5 are at 127.0.0.1:8011, 8021 ...
#   deploy/rhizome model push deploy/models/digits.pt --name digits \
#       --input 'pixels:FP32[-1,1,8,8]' --output 'logits:FP32[-1,10]'
#
#   docker compose -f deploy/compose.yaml --project-directory . down
x-node: &node
  image: rhizome
  user: "${RHIZOME_USER:-10001:10001}"
  environment: {RHIZOME_API_PLAINTEXT: "true", RHIZOME_HTTP_PLAINTEXT: "true"}
  read_only: true
  # Native libraries are unpacked there, and must be executable.
  tmpfs: ["/tmp:exec"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  # A node drains for 10 s, and forces its exit 5 s later if shutdown hangs.
  stop_grace_period: 20s
  networks: [mesh]

services:
  node-1:
    <<: *node
    volumes: ["./mesh/node-1:/data"]
    ports: ["127.0.0.1:8000:8000", "127.0.0.1:8001:8001"]
  node-2:
    <<: *node
    volumes: ["./mesh/node-2:/data"]
    ports: ["127.0.0.1:8010:8000", "127.0.0.1:8011:8001"]
  node-3:
    <<: *node
    volumes: ["./mesh/node-3:/data"]
    ports: ["127.0.0.1:8020:8000", "127.0.0.1:8021:8001"]
  node-4:
    <<: *node
    volumes: ["./mesh/node-4:/data"]
    ports: ["127.0.0.1:8030:8000", "127.0.0.1:8031:8001"]
  node-5:
    <<: *node
    volumes: ["./mesh/node-5:/data"]
    ports: ["127.0.0.1:8040:8000", "127.0.0.1:8041:8001"]

networks:
  mesh: {}
