# Defaults for a bank on the loopback interface. You must set assent.participant.id and assent.coordinators.
spring:
  application:
    name: ${assent.participant.id:assent-bank}
  main:
    banner-mode: "off"
  threads:
    virtual:
      enabled: true
  datasource:
    url: jdbc:h2:file:${bank.data-dir:./data/${assent.participant.id:bank}}/bank;DB_CLOSE_ON_EXIT=FALSE
    username: bank
    password: ""
    hikari:
      maximum-pool-size: 32
  jpa:
    open-in-view: false
    hibernate:
      ddl-auto: validate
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
  lifecycle:
    timeout-per-shutdown-phase: 20s

server:
  address: 127.0.0.1
  port: 8091
  shutdown: graceful

management:
  endpoints:
    web:
      exposure:
        include: health, prepared, prometheus
    access:
      default: read-only
  endpoint:
    health:
      probes:
        enabled: true

assent:
  propagation:
    # A transfer calls only banks.
    hosts: ${bank.transfer.allowed-hosts:}
  initiator:
    timeout: 20s
