<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>io.assent</groupId>
        <artifactId>assent</artifactId>
        <version>0.1.0-SNAPSHOT</version>
    </parent>

    <!-- An application would keep these tests in its own module. Here, that would make the bank and every module that
         depends on it wait for the coordinator's tests, because assent-test contains the coordinator. -->
    <artifactId>assent-sample-bank-tests</artifactId>
    <name>Assent sample bank tests</name>
    <description>The tests of the sample bank that use @AssentTest.</description>

    <properties>
        <maven.source.skip>true</maven.source.skip>
        <maven.install.skip>true</maven.install.skip>
        <maven.deploy.skip>true</maven.deploy.skip>
    </properties>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <executions>
                    <!-- This module has only tests. -->
                    <execution>
                        <id>default-jar</id>
                        <phase>none</phase>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <configuration>
                    <forkCount>1</forkCount>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- A build with -Dmaven.test.skip downloads none of this. -->
            <id>tests</id>
            <activation>
                <property>
                    <name>!maven.test.skip</name>
                </property>
            </activation>
            <dependencies>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-sample-bank</artifactId>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-test</artifactId>
                    <scope>test</scope>
                </dependency>
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-protocol</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
            </dependencies>
        </profile>
    </profiles>
</project>
