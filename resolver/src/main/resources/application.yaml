# You must set assent.participant.id, assent.coordinators and spring.datasource.url.
spring:
  application:
    name: assent-resolver
  main:
    banner-mode: "off"
  threads:
    virtual:
      enabled: true
  datasource:
    hikari:
      # This pool serves only health checks and deadlock reports.
      maximum-pool-size: 2
      connection-timeout: 5000

server:
  address: 127.0.0.1
  port: 8090

management:
  endpoints:
    web:
      exposure:
        include: health, prometheus
  endpoint:
    health:
      show-components: always
      probes:
        enabled: true
      group:
        readiness:
          include: readinessState, db

assent:
  participant:
    connections: 4
    # Any instance can complete any branch, so a shutdown has nothing to wait for.
    drain: 0s
    # Only a scan finds the branch of a client that died after preparing.
    lookup:
      scan: 1s
      longest: 4s

logging:
  level:
    # The driver warns about every SQL error, including expected ones such as a duplicate rollback.
    org.mariadb.jdbc.message.server.ErrorPacket: error
