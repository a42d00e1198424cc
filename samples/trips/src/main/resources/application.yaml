# Defaults for one service on the loopback interface. You must set assent.participant.id and assent.coordinators. The
# agency also needs trips.airline and trips.hotel, the base URLs of the other two services.
spring:
  application:
    name: ${assent.participant.id:assent-trips}
  main:
    banner-mode: "off"
  threads:
    virtual:
      enabled: true
  datasource:
    url: jdbc:h2:file:./data/${assent.participant.id:trips}/trips;DB_CLOSE_ON_EXIT=FALSE
    username: bank
  sql:
    init:
      mode: always
  mvc:
    log-resolved-exception: false
    problemdetails:
      enabled: true
  http:
    clients:
      connect-timeout: 2s
      read-timeout: 10s

# The saga of a crashed agency is resumed after this time.
assent.initiator.timeout: 10s

server:
  address: 127.0.0.1
  port: 8096

management:
  endpoints:
    web:
      exposure:
        include: health, pending
  endpoint:
    health:
      probes:
        enabled: true
