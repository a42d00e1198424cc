<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>io.assent</groupId>
        <artifactId>assent-lra-conformance</artifactId>
        <version>0.1.0-SNAPSHOT</version>
    </parent>

    <artifactId>assent-lra-tck</artifactId>
    <name>Assent LRA conformance: TCK</name>
    <description>Runs the MicroProfile LRA TCK on Quarkus, whose LRA extension contains Narayana's client.</description>

    <properties>
        <!-- Multiplies the TCK's timeouts and its pauses for callbacks. -->
        <lra.tck.timeout.factor>4</lra.tck.timeout.factor>
    </properties>

    <dependencyManagement>
        <dependencies>
            <!-- The last release at which the LRA extension resolves. -->
            <dependency>
                <groupId>io.quarkus</groupId>
                <artifactId>quarkus-bom</artifactId>
                <version>3.33.2</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
            <!-- Quarkus's container adapter fails with the version that the TCK declares. -->
            <dependency>
                <groupId>org.jboss.arquillian</groupId>
                <artifactId>arquillian-bom</artifactId>
                <version>1.7.0.Final</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
        </dependencies>
    </dependencyManagement>

    <dependencies>
        <dependency>
            <groupId>org.eclipse.microprofile.lra</groupId>
            <artifactId>microprofile-lra-tck</artifactId>
            <version>2.0.2</version>
        </dependency>
        <dependency>
            <groupId>io.quarkus</groupId>
            <artifactId>quarkus-arquillian</artifactId>
        </dependency>
        <dependency>
            <groupId>io.quarkus</groupId>
            <artifactId>quarkus-narayana-lra</artifactId>
        </dependency>
        <dependency>
            <groupId>io.quarkus</groupId>
            <artifactId>quarkus-resteasy-client</artifactId>
        </dependency>
        <dependency>
            <groupId>io.quarkus</groupId>
            <artifactId>quarkus-resteasy-jackson</artifactId>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <configuration>
                    <dependenciesToScan>
                        <dependency>org.eclipse.microprofile.lra:microprofile-lra-tck</dependency>
                    </dependenciesToScan>
                    <systemPropertyVariables>
                        <lra.tck.base.url>http://127.0.0.1:${lra.port}/</lra.tck.base.url>
                        <lra.tck.timeout.factor>${lra.tck.timeout.factor}</lra.tck.timeout.factor>
                        <quarkus.analytics.disabled>true</quarkus.analytics.disabled>
                        <!-- Keeps the TCK's beans that no other bean injects. -->
                        <quarkus.arc.remove-unused-beans>false</quarkus.arc.remove-unused-beans>
                        <quarkus.devservices.enabled>false</quarkus.devservices.enabled>
                        <quarkus.http.host>127.0.0.1</quarkus.http.host>
                        <quarkus.http.test-host>127.0.0.1</quarkus.http.test-host>
                        <quarkus.http.test-port>${lra.port}</quarkus.http.test-port>
                        <quarkus.lra.coordinator-url>${lra.url}</quarkus.lra.coordinator-url>
                    </systemPropertyVariables>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
