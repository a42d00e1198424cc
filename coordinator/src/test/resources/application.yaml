# Tests start parts of a coordinator; they have its defaults too.
spring.config.import: classpath:assent-coordinator.yaml
# Many tests leave transactions open, and a node that stops would wait for them.
assent.log.drain-timeout: 0
