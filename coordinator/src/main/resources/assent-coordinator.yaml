# Defaults of a coordinator: one node on loopback. Every assent.* property is documented in the IDE and in the manual.
spring:
  application:
    name: assent-coordinator
  main:
    banner-mode: "off"
  threads:
    virtual:
      enabled: true
  lifecycle:
    timeout-per-shutdown-phase: 20s
  mvc:
    log-resolved-exception: false

server:
  address: 127.0.0.1
  port: 8080
  shutdown: graceful
  # 128 members of Assent-Branch, and the URL of any client, fit easily.
  max-http-request-header-size: 16KB
  tomcat:
    connection-timeout: 20s
    max-connections: 8192
    # A connection that finds this queue full is tried again by its client only after a second.
    accept-count: 1024
    # A new connection, or new buffers for a request, cost more than a transaction.
    max-keep-alive-requests: 10000
    processor-cache: 512
    max-swallow-size: 2MB

management:
  metrics:
    system:
      diskspace:
        # The volume that matters, wherever the process was started.
        paths: ${assent.node.data-dir:./data}
  endpoints:
    web:
      exposure:
        include: health, prometheus
    access:
      default: read-only
  endpoint:
    health:
      probes:
        enabled: true
      show-components: never
      show-details: never
      group:
        liveness:
          include: livenessState
        readiness:
          include: readinessState, replay
        # For operators: behind the secret, where there is one.
        cluster:
          include: groups
          show-components: always
          show-details: always
  # Only what this node itself is; whether a participant or a disk elsewhere is well is no reason to restart it.
  health:
    defaults:
      enabled: false
    livenessstate:
      enabled: true
    readinessstate:
      enabled: true

springdoc:
  # Nothing but the API: the actuator has its own description.
  paths-to-match: /v1/**
  default-produces-media-type: application/json
  swagger-ui:
    path: /swagger-ui.html

logging:
  # JSON instead: logging.structured.format.console=ecs (or logstash, gelf); the transaction id is a field of it.
  pattern:
    correlation: "[%X{transaction:-}] "
  level:
    org.apache.ratis: warn
    # It recommends to switch the description of the API off; here it is part of the product.
    org.springdoc.core.events.SpringDocAppInitializer: error
