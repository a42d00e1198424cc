# The configuration of all three nodes. Its paths are relative to the directory in which a node starts.
server:
  address: 127.0.0.1
  ssl.bundle: node

spring.ssl.bundle.pem:
  # This node's certificate, and the CA of the other nodes.
  node:
    keystore.certificate: file:tls/${assent.node.id}.crt
    keystore.private-key: file:tls/${assent.node.id}.key
    truststore.certificate: file:tls/nodes-ca.crt
    reload-on-update: true
  # The CA of the services that the node calls.
  services:
    truststore.certificate: file:tls/services-ca.crt
    reload-on-update: true

assent:
  node.data-dir: data/${assent.node.id}
  cluster:
    ssl-bundle: node
    nodes:
      - {id: n1, url: "https://127.0.0.1:8181", raft: "127.0.0.1:9081"}
      - {id: n2, url: "https://127.0.0.1:8182", raft: "127.0.0.1:9082"}
      - {id: n3, url: "https://127.0.0.1:8183", raft: "127.0.0.1:9083"}
  raft.ssl-bundle: node
  delivery:
    ssl-bundle: services
    # The hosts of your services. Coordinators call no other participants.
    allowed-hosts: ["127.0.0.1"]
  security:
    clients:
      - {name: coordinators, roles: NODE, secret-file: secrets/coordinators}
      - {name: shop, roles: "INITIATOR, PARTICIPANT", participants: shop, secret-file: secrets/shop}
      - {name: stock, roles: PARTICIPANT, participants: stock, secret-file: secrets/stock}
      - {name: operator, roles: OPERATOR, secret-file: secrets/operator}
      - {name: prometheus, roles: VIEWER, secret-file: secrets/prometheus}
    # Only these addresses may respond as these participants.
    participant-hosts:
      stock: "127.0.0.1:8081"
      shop: "127.0.0.1:8082"
