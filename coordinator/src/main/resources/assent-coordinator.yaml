# Default configuration: a single node on loopback. See docs/reference/configuration.md for the assent.* properties.
spring:
  application:
    name: assent-coordinator
  autoconfigure:
    # The coordinator does not use these, and each one adds to the startup time.
    exclude:
      - io.github.resilience4j.springboot.bulkhead.autoconfigure.ThreadPoolBulkheadMetricsAutoConfiguration
      - io.github.resilience4j.springboot.circuitbreaker.autoconfigure.CircuitBreakerStreamEventsAutoConfiguration
      - io.github.resilience4j.springboot.micrometer.autoconfigure.TimerAutoConfiguration
      - io.github.resilience4j.springboot.ratelimiter.autoconfigure.RateLimiterAutoConfiguration
      - io.github.resilience4j.springboot.ratelimiter.autoconfigure.RateLimiterMetricsAutoConfiguration
      - io.github.resilience4j.springboot.ratelimiter.autoconfigure.RateLimitersHealthIndicatorAutoConfiguration
      - io.github.resilience4j.springboot.retry.autoconfigure.RetryAutoConfiguration
      - io.github.resilience4j.springboot.retry.autoconfigure.RetryMetricsAutoConfiguration
      - io.github.resilience4j.springboot.timelimiter.autoconfigure.TimeLimiterAutoConfiguration
      - io.github.resilience4j.springboot.timelimiter.autoconfigure.TimeLimiterMetricsAutoConfiguration
      - org.springframework.boot.actuate.autoconfigure.endpoint.jackson.Jackson2EndpointAutoConfiguration
      - org.springframework.boot.autoconfigure.aop.AopAutoConfiguration
      - org.springframework.boot.servlet.autoconfigure.MultipartAutoConfiguration
      - org.springframework.boot.validation.autoconfigure.ValidationAutoConfiguration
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
  # Large enough for an Assent-Branch header with 128 members and for any request URL.
  max-http-request-header-size: 16KB
  tomcat:
    connection-timeout: 20s
    # When this backlog is full, a client retries its connection only after one second.
    accept-count: 1024
    # Opening a connection or allocating request buffers costs more than a transaction does.
    max-keep-alive-requests: 10000
    processor-cache: 512
    max-swallow-size: 2MB

management:
  metrics:
    system:
      diskspace:
        # Report the data volume instead of the working directory.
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
        # For operators. Requires authentication if a secret is configured.
        cluster:
          include: groups
          show-components: always
          show-details: always
  # Report only this node's own health. A failed participant or remote disk is no reason to restart the node.
  health:
    defaults:
      enabled: false
    livenessstate:
      enabled: true
    readinessstate:
      enabled: true

springdoc:
  # Document only the REST API, not the actuator endpoints.
  paths-to-match: /v1/**
  default-produces-media-type: application/json
  swagger-ui:
    path: /swagger-ui.html

logging:
  # For JSON logs, set logging.structured.format.console to ecs, logstash or gelf. They include the transaction ID.
  pattern:
    correlation: "[%X{transaction:-}] "
  level:
    org.apache.ratis: warn
    # Tomcat logs a malformed request line or header in full, and either may hold a secret.
    org.apache.coyote.http11.Http11Processor: warn
    # Suppresses the advice to disable the API documentation, which is part of the product.
    org.springdoc.core.events.SpringDocAppInitializer: error
