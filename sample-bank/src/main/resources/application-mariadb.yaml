# Runs the bank on MariaDB. Override spring.datasource.url, username and password for your server.
spring:
  datasource:
    url: jdbc:mariadb://127.0.0.1:3306/bank
  jpa:
    properties:
      # MariaDB has no UUID type before 10.7.
      hibernate.type.preferred_uuid_jdbc_type: CHAR
  sql:
    init:
      schema-locations: classpath:schema-mariadb.sql
