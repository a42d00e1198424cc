<configuration>
    <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
        <encoder>
            <pattern>%d{HH:mm:ss.SSS} %-5level %logger{36} -- %msg%n</pattern>
        </encoder>
    </appender>
    <!-- The embedded Kafka broker logs thousands of lines at INFO, under many logger names. -->
    <logger name="io.assent" level="INFO"/>
    <root level="ERROR">
        <appender-ref ref="console"/>
    </root>
</configuration>
