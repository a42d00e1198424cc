<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>io.assent</groupId>
        <artifactId>assent</artifactId>
        <version>0.1.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>assent-bom</artifactId>
    <packaging>pom</packaging>
    <name>Assent BOM</name>
    <description>Manages the versions of Assent's artifacts, and of no other library.</description>

    <properties>
        <release.skip.repository>false</release.skip.repository>
    </properties>

    <dependencyManagement>
        <dependencies>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-participant-sdk</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-participant-sdk-boot3</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-test</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-test-boot3</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-protocol</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-transport</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-coordinator</artifactId>
                <version>${project.version}</version>
                <classifier>exec</classifier>
            </dependency>
        </dependencies>
    </dependencyManagement>

    <build>
        <plugins>
            <!-- Only the profile "release" builds this module. It removes the parent, whose versions of Spring Boot 4
                 would otherwise reach every application that imports the BOM. -->
            <plugin>
                <groupId>org.codehaus.mojo</groupId>
                <artifactId>flatten-maven-plugin</artifactId>
                <configuration>
                    <updatePomFile>true</updatePomFile>
                    <pomElements>
                        <dependencyManagement>interpolate</dependencyManagement>
                    </pomElements>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
