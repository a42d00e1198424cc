<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <!-- Tests a running coordinator with third-party LRA clients. This project is not a module of the main build, so
         that the dependency versions of Quarkus and Spring Boot never mix. LraConformanceIT runs it. -->
    <groupId>io.assent</groupId>
    <artifactId>assent-lra-conformance</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <packaging>pom</packaging>
    <name>Assent LRA conformance</name>

    <modules>
        <module>tck</module>
        <module>camel</module>
    </modules>

    <!-- A run also needs lra.url, which is the coordinator's assent.lra.url, and lra.port, which is a free loopback
         port for the participants. Both modules use that port, so select one of them with -pl. -->
    <properties>
        <maven.compiler.release>25</maven.compiler.release>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
        <lra.reports>${project.build.directory}/surefire-reports</lra.reports>
    </properties>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-enforcer-plugin</artifactId>
                <version>3.8.0</version>
                <executions>
                    <execution>
                        <id>required-properties</id>
                        <goals>
                            <goal>enforce</goal>
                        </goals>
                        <configuration>
                            <rules>
                                <requireProperty>
                                    <property>lra.url</property>
                                    <message>Set -Dlra.url to the assent.lra.url of a running coordinator.</message>
                                </requireProperty>
                                <requireProperty>
                                    <property>lra.port</property>
                                    <message>Set -Dlra.port to a free port on 127.0.0.1 for the participants.</message>
                                </requireProperty>
                            </rules>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-resources-plugin</artifactId>
                <version>3.5.0</version>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-compiler-plugin</artifactId>
                <version>3.16.0</version>
                <configuration>
                    <proc>none</proc>
                </configuration>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <version>3.7.0</version>
                <configuration>
                    <argLine>-Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC</argLine>
                    <failIfNoTests>true</failIfNoTests>
                    <redirectTestOutputToFile>true</redirectTestOutputToFile>
                    <reportsDirectory>${lra.reports}</reportsDirectory>
                    <runOrder>alphabetical</runOrder>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
