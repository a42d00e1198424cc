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

    <artifactId>assent-benchmarks</artifactId>
    <name>Assent benchmarks</name>
    <description>The load generator behind testing/benchmarks/run.</description>

    <properties>
        <!-- The main class of benchmarks.jar. -->
        <start-class>io.assent.benchmarks.LoadGenerator</start-class>
        <!-- Assembling that jar is slow and no test needs it, so only testing/benchmarks/run requests it. -->
        <benchmarks.skipJar>true</benchmarks.skipJar>
    </properties>

    <dependencies>
        <dependency>
            <groupId>io.assent</groupId>
            <artifactId>assent-protocol</artifactId>
        </dependency>
        <dependency>
            <groupId>io.assent</groupId>
            <artifactId>assent-launcher</artifactId>
        </dependency>
        <!-- Orders the build and provides Tomcat for the no-op participants. -->
        <dependency>
            <groupId>io.assent</groupId>
            <artifactId>assent-coordinator</artifactId>
        </dependency>
        <!-- Used to run transactions the way applications do. -->
        <dependency>
            <groupId>io.assent</groupId>
            <artifactId>assent-participant-sdk</artifactId>
        </dependency>
        <!-- Needed to compile the benchmark's additions to the sample bank. The bank provides it at runtime. -->
        <dependency>
            <groupId>io.assent</groupId>
            <artifactId>assent-sample-bank</artifactId>
            <scope>provided</scope>
        </dependency>
        <!-- The load generator's HTTP client. It uses far less CPU than the JDK client, which would distort the
             results. -->
        <dependency>
            <groupId>org.apache.httpcomponents.client5</groupId>
            <artifactId>httpclient5</artifactId>
        </dependency>
        <dependency>
            <groupId>org.hdrhistogram</groupId>
            <artifactId>HdrHistogram</artifactId>
            <version>${hdrhistogram.version}</version>
        </dependency>
        <dependency>
            <groupId>org.apache.commons</groupId>
            <artifactId>commons-math3</artifactId>
            <version>${commons-math3.version}</version>
        </dependency>
    </dependencies>

    <build>
        <finalName>assent-benchmarks</finalName>
        <plugins>
            <plugin>
                <groupId>com.diffplug.spotless</groupId>
                <artifactId>spotless-maven-plugin</artifactId>
                <configuration>
                    <java>
                        <!-- The separate project in peers has no formatter of its own. -->
                        <includes>
                            <include>src/*/java/**/*.java</include>
                            <include>peers/src/**/*.java</include>
                        </includes>
                    </java>
                </configuration>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <executions>
                    <execution>
                        <id>plain-transfers</id>
                        <goals>
                            <goal>jar</goal>
                        </goals>
                        <configuration>
                            <classifier>plain-transfers</classifier>
                            <includes>
                                <include>io/assent/bank/**</include>
                                <include>io/assent/shop/**</include>
                            </includes>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-shade-plugin</artifactId>
                <configuration>
                    <!-- The no-op participants run with this jar as their class path, so it cannot contain nested jars. -->
                    <finalName>benchmarks</finalName>
                    <skip>${benchmarks.skipJar}</skip>
                    <createDependencyReducedPom>false</createDependencyReducedPom>
                    <filters combine.children="append">
                        <filter>
                            <artifact>*:*</artifact>
                            <excludes>
                                <exclude>module-info.class</exclude>
                                <exclude>META-INF/versions/*/module-info.class</exclude>
                            </excludes>
                        </filter>
                    </filters>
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
                    <artifactId>assent-protocol</artifactId>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <!-- Only orders the build: this module then uses the core that is idle while the system tests compile. -->
                <dependency>
                    <groupId>io.assent</groupId>
                    <artifactId>assent-demo-runner</artifactId>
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
            </dependencies>
        </profile>
    </profiles>
</project>
