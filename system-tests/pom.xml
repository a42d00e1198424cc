<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>io.assent</groupId>
        <artifactId>assent</artifactId>
        <version>0.1.0-SNAPSHOT</version>
    </parent>

    <artifactId>assent-system-tests</artifactId>
    <name>Assent system tests</name>
    <description>Tests that run coordinators, banks and database servers as processes, and the report of a CI run.</description>

    <dependencies>
        <dependency>
            <groupId>org.jspecify</groupId>
            <artifactId>jspecify</artifactId>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <configuration>
                    <!-- The servers log to files. These tests print only their sample of the crash points. -->
                    <redirectTestOutputToFile>false</redirectTestOutputToFile>
                    <!-- Cluster tests mostly wait for elections and timeouts, so two run in parallel. This order starts
                         the long tests in the "failure" package first. -->
                    <forkCount>2</forkCount>
                    <runOrder>reversealphabetical</runOrder>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- A build with -Dmaven.test.skip, such as that of ./demo, downloads none of this. -->
            <id>tests</id>
            <activation>
                <property>
                    <name>!maven.test.skip</name>
                </property>
            </activation>
            <dependencies>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-demo-runner</artifactId>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-test</artifactId>
                    <scope>test</scope>
                </dependency>
                <!-- An optional dependency of the SDK that its public signatures refer to. -->
                <dependency>
                    <groupId>io.micrometer</groupId>
                    <artifactId>context-propagation</artifactId>
                    <scope>test</scope>
                </dependency>
                <!-- The tests start the executable jars. These three dependencies only order the build. -->
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-cli</artifactId>
                    <version>${project.version}</version>
                    <type>pom</type>
                    <exclusions>
                        <exclusion>
                            <groupId>*</groupId>
                            <artifactId>*</artifactId>
                        </exclusion>
                    </exclusions>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-sample-checkout</artifactId>
                    <version>${project.version}</version>
                    <type>pom</type>
                    <exclusions>
                        <exclusion>
                            <groupId>*</groupId>
                            <artifactId>*</artifactId>
                        </exclusion>
                    </exclusions>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-coordinator</artifactId>
                    <version>${project.version}</version>
                    <type>pom</type>
                    <exclusions>
                        <exclusion>
                            <groupId>*</groupId>
                            <artifactId>*</artifactId>
                        </exclusion>
                    </exclusions>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-protocol</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>com.tngtech.archunit</groupId>
                    <artifactId>archunit-junit5</artifactId>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>org.junit.jupiter</groupId>
                    <artifactId>junit-jupiter</artifactId>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>org.assertj</groupId>
                    <artifactId>assertj-core</artifactId>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>org.springframework.kafka</groupId>
                    <artifactId>spring-kafka-test</artifactId>
                    <exclusions>
                        <exclusion>
                            <groupId>org.apache.kafka</groupId>
                            <artifactId>kafka-streams-test-utils</artifactId>
                        </exclusion>
                        <exclusion>
                            <groupId>org.apache.logging.log4j</groupId>
                            <artifactId>*</artifactId>
                        </exclusion>
                    </exclusions>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>com.marcnuri.helm-java</groupId>
                    <artifactId>helm-java</artifactId>
                    <scope>test</scope>
                </dependency>
            </dependencies>
        </profile>
    </profiles>
</project>
