# Runs the bank on PostgreSQL. Override spring.datasource.url, username and password for your server. The server's
# max_prepared_transactions must be greater than zero.
spring:
  datasource:
    url: jdbc:postgresql://127.0.0.1:5432/bank
