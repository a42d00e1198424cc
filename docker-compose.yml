# Three coordinators and two sample banks, configured like "./demo --database postgres+mariadb".
# "docker compose up" builds the images and starts them. After a change to the sources, add --build.
# "docker compose --profile monitoring up" adds Prometheus (127.0.0.1:9090) and Grafana (127.0.0.1:3000).
# "docker compose --profile resolver up" adds a database (127.0.0.1:5433) and its resolver for a service of your own.
# Each coordinator's volume holds its log, its store and its acceptor records. Delete all three volumes or none.
# The default secrets are for evaluation only. To override them, set ASSENT_SECRET (at least 32 characters) and BANK_PASSWORD.

# The Temurin image contains neither wget nor curl, so the check uses only bash built-ins. Compose replaces $$ with $.
x-readiness: &readiness
  test:
    - CMD
    - bash
    - -c
    - >-
      exec 3<>/dev/tcp/127.0.0.1/8080 &&
      printf 'GET /actuator/health/readiness HTTP/1.0\r\nHost: 127.0.0.1:8080\r\n\r\n' >&3 &&
      read -r -t 2 _ status _ <&3 &&
      echo "HTTP status $$status" &&
      [[ $$status == 200* ]]
  interval: 5s
  timeout: 5s
  retries: 24

# The services that are built have no "image", because Compose would first try to pull that name from a registry.
x-coordinator: &coordinator
  build: .
  # The files in existing volumes belong to root. Elsewhere, keep the image's own user.
  user: root
  restart: on-failure
  stop_grace_period: 40s
  healthcheck: *readiness

x-bank: &bank
  build: {context: ., args: {JAR: sample-bank/target/assent-bank.jar}}
  restart: on-failure
  stop_grace_period: 40s
  healthcheck: *readiness

x-nodes: &nodes
  ASSENT_SECURITY_SECRET: ${ASSENT_SECRET:-only-for-trying-things-out-0123456789}
  ASSENT_CLUSTER_NODES_0_ID: n1
  ASSENT_CLUSTER_NODES_0_URL: http://coordinator-1:8080
  ASSENT_CLUSTER_NODES_0_RAFT: coordinator-1:9080
  ASSENT_CLUSTER_NODES_1_ID: n2
  ASSENT_CLUSTER_NODES_1_URL: http://coordinator-2:8080
  ASSENT_CLUSTER_NODES_1_RAFT: coordinator-2:9080
  ASSENT_CLUSTER_NODES_2_ID: n3
  ASSENT_CLUSTER_NODES_2_URL: http://coordinator-3:8080
  ASSENT_CLUSTER_NODES_2_RAFT: coordinator-3:9080
  ASSENT_DELIVERY_ALLOWED_HOSTS: bank-a,bank-b,wallet-resolver
  # Declares that the network is private: the REST port is published only on loopback, and the Raft port not at all.
  # Elsewhere, use TLS for both.
  ASSENT_RAFT_OPEN: "true"
  # Sagas are off unless these come from the shell. See docs/operating/sagas.md.
  ASSENT_LRA_URL:
  ASSENT_LRA_ALLOWED_URLS:
  ASSENT_LRA_ANONYMOUS:

x-participant: &participant
  ASSENT_SECURITY_SECRET: ${ASSENT_SECRET:-only-for-trying-things-out-0123456789}
  SPRING_DATASOURCE_PASSWORD: ${BANK_PASSWORD:-only-for-trying-things-out}
  ASSENT_COORDINATORS: http://coordinator-1:8080,http://coordinator-2:8080,http://coordinator-3:8080
  ASSENT_PROPAGATION_HOSTS: bank-a,bank-b
  BANK_TRANSFER_ALLOWED_HOSTS: bank-a,bank-b

services:
  coordinator-1:
    <<: *coordinator
    command: ["--server.port=8080", "--assent.node.id=n1", "--assent.node.data-dir=/data"]
    environment: *nodes
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["n1:/data"]

  coordinator-2:
    <<: *coordinator
    command: ["--server.port=8080", "--assent.node.id=n2", "--assent.node.data-dir=/data"]
    environment: *nodes
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["n2:/data"]

  coordinator-3:
    <<: *coordinator
    command: ["--server.port=8080", "--assent.node.id=n3", "--assent.node.data-dir=/data"]
    environment: *nodes
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["n3:/data"]

  database-a: &postgres
    image: postgres:17
    # Each prepared branch takes one slot. The default of 0 disables prepared transactions.
    command: ["postgres", "-c", "max_prepared_transactions=64"]
    restart: on-failure
    stop_signal: SIGINT
    environment:
      POSTGRES_DB: bank
      POSTGRES_USER: bank
      POSTGRES_PASSWORD: ${BANK_PASSWORD:-only-for-trying-things-out}
    healthcheck:
      # Checks over TCP, because the temporary server that initializes the database listens only on a Unix socket.
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "bank", "-d", "bank"]
      interval: 2s
      retries: 60
    volumes: ["database-a:/var/lib/postgresql/data"]

  database-b:
    image: mariadb:11.4
    # Deadlock detection needs the privilege PROCESS. The entrypoint runs the script when it creates the database.
    command:
      - sh
      - -c
      - >-
        echo "GRANT PROCESS ON *.* TO 'bank'@'%';" > /docker-entrypoint-initdb.d/process.sql &&
        exec docker-entrypoint.sh mariadbd
    restart: on-failure
    environment:
      MARIADB_DATABASE: bank
      MARIADB_USER: bank
      MARIADB_PASSWORD: ${BANK_PASSWORD:-only-for-trying-things-out}
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
    healthcheck:
      test: ["CMD", "healthcheck.sh", "--connect", "--innodb_initialized"]
      interval: 2s
      retries: 60
    volumes: ["database-b:/var/lib/mysql"]

  bank-a:
    <<: *bank
    command: ["--server.port=8080", "--spring.profiles.active=postgres", "--spring.datasource.url=jdbc:postgresql://database-a:5432/bank", "--spring.datasource.username=bank", "--assent.participant.id=bank-a", "--assent.participant.url=http://bank-a:8080", "--bank.transfer.prepare-early=true", "--assent.participant.peers=true"]
    environment: *participant
    ports: ["127.0.0.1:8091:8080"]
    depends_on:
      coordinator-1: {condition: service_started}
      coordinator-2: {condition: service_started}
      coordinator-3: {condition: service_started}
      database-a: {condition: service_healthy}

  bank-b:
    <<: *bank
    command: ["--server.port=8080", "--spring.profiles.active=mariadb", "--spring.datasource.url=jdbc:mariadb://database-b:3306/bank", "--spring.datasource.username=bank", "--assent.participant.id=bank-b", "--assent.participant.url=http://bank-b:8080", "--bank.transfer.prepare-early=false", "--assent.participant.peers=true"]
    environment: *participant
    ports: ["127.0.0.1:8092:8080"]
    depends_on:
      coordinator-1: {condition: service_started}
      coordinator-2: {condition: service_started}
      coordinator-3: {condition: service_started}
      database-b: {condition: service_healthy}

  wallet-database:
    <<: *postgres
    profiles: ["resolver"]
    ports: ["127.0.0.1:5433:5432"]
    volumes: ["wallet-database:/var/lib/postgresql/data"]

  wallet-resolver:
    <<: *bank
    profiles: ["resolver"]
    build: {context: ., args: {JAR: resolver/target/assent-resolver.jar}}
    command: ["--server.port=8080", "--spring.datasource.url=jdbc:postgresql://wallet-database:5432/bank", "--spring.datasource.username=bank", "--assent.participant.id=wallet", "--assent.participant.url=http://wallet-resolver:8080"]
    environment: *participant
    depends_on:
      wallet-database: {condition: service_healthy}

  prometheus:
    image: prom/prometheus:v3.13.4
    profiles: ["monitoring"]
    # Prometheus cannot read the secret from an environment variable, so it is written to a file.
    entrypoint: ["/bin/sh", "-c", "umask 077 && printf %s \"$$SECRET\" > /prometheus/secret && exec prometheus --config.file=/etc/prometheus/prometheus.yaml --storage.tsdb.path=/prometheus"]
    environment:
      SECRET: ${ASSENT_SECRET:-only-for-trying-things-out-0123456789}
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./deploy/prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]

  grafana:
    image: grafana/grafana:13.2.0
    profiles: ["monitoring"]
    environment:
      # Anyone who can reach the port can view the dashboards.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /dashboards/assent.json
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["./deploy/grafana/provisioning:/etc/grafana/provisioning:ro", "./deploy/grafana/assent.json:/dashboards/assent.json:ro"]

volumes:
  n1:
  n2:
  n3:
  database-a:
  database-b:
  wallet-database:
  prometheus:
