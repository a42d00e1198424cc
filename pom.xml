<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
    <modelVersion>4.0.0</modelVersion>

    <!-- Versions and quality plugins of every module are here and nowhere else. -->
    <parent>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-starter-parent</artifactId>
        <version>4.1.2</version>
        <relativePath/>
    </parent>

    <groupId>io.assent</groupId>
    <artifactId>assent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <packaging>pom</packaging>
    <name>Assent</name>
    <description>A distributed-transaction coordinator: two-phase, three-phase and Paxos commit over a replicated log.</description>

    <!-- Empty: where the project has its home is not decided, and the addresses and people of Spring Boot, which a child
         takes over from its parent, are not ours. -->
    <url/>

    <licenses>
        <license>
            <name>Apache-2.0</name>
            <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
        </license>
    </licenses>

    <developers>
        <developer/>
    </developers>

    <scm child.scm.url.inherit.append.path="false">
        <url/>
    </scm>

    <modules>
        <module>protocol</module>
        <module>launcher</module>
        <module>transport</module>
        <module>coordinator</module>
        <module>participant-sdk</module>
        <module>sample-bank</module>
        <module>demo-runner</module>
        <module>system-tests</module>
        <module>benchmarks</module>
    </modules>

    <properties>
        <!-- The language level. Releases are built and run on the newest installed JDK from this level on. -->
        <java.version>21</java.version>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>

        <!-- Overrides of Spring Boot's choice. -->
        <h2.version>2.4.240</h2.version>
        <!-- Earlier versions load the tests in Maven's own JVM when there are several forks, which fails on JDK 17. -->
        <maven-surefire-plugin.version>3.6.1</maven-surefire-plugin.version>
        <maven-failsafe-plugin.version>3.6.1</maven-failsafe-plugin.version>

        <!-- Libraries that Spring Boot does not manage. -->
        <archunit.version>1.5.0</archunit.version>
        <datasource-proxy.version>1.11.0</datasource-proxy.version>
        <feign.version>13.6</feign.version>
        <hdrhistogram.version>2.2.2</hdrhistogram.version>
        <helm-java.version>0.0.21</helm-java.version>
        <jmh.version>1.37</jmh.version>
        <mybatis.version>3.5.19</mybatis.version>
        <mybatis-spring.version>4.0.0</mybatis-spring.version>
        <ratis.version>3.3.0</ratis.version>
        <resilience4j.version>2.4.0</resilience4j.version>
        <spring-cloud.version>5.0.4</spring-cloud.version>
        <spring-retry.version>2.0.13</spring-retry.version>
        <springdoc.version>3.1.1</springdoc.version>
        <structured-fields.version>0.4</structured-fields.version>
        <vavr.version>0.10.7</vavr.version>
        <wiremock.version>3.13.2</wiremock.version>

        <!-- Tools of the build. Error Prone stays at the last line that a compiler on 17 can still load. -->
        <error-prone.version>2.42.0</error-prone.version>
        <nullaway.version>0.14.3</nullaway.version>
        <!-- Off: InvalidParam (guesses typing errors in Javadoc from similar words, mostly wrongly), OperatorPrecedence
             (asks for parentheses that every reader of && and || does without). -->
        <error-prone.checks>-XepExcludedPaths:.*/target/generated-.* -Xep:InvalidParam:OFF -Xep:OperatorPrecedence:OFF</error-prone.checks>
        <checkstyle.version>12.3.1</checkstyle.version>
        <palantir-java-format.version>2.103.0</palantir-java-format.version>
        <exec-maven-plugin.version>3.6.3</exec-maven-plugin.version>
        <maven-checkstyle-plugin.version>3.6.0</maven-checkstyle-plugin.version>
        <maven-toolchains-plugin.version>3.2.0</maven-toolchains-plugin.version>
        <spotless-maven-plugin.version>3.11.0</spotless-maven-plugin.version>

        <!-- What "check" complains about, "mvn spotless:apply" rewrites, and where Maven runs on a JDK before 21,
             "mvn -pl launcher verify -DskipTests -Dformat=apply"; either takes -DspotlessFiles=<regex of paths>. -->
        <format>check</format>

        <!-- Set by modules whose tests have Mockito on the class path. -->
        <test.agent/>
        <!-- Most test JVMs are too short-lived to repay the optimising compiler. -->
        <test.jvm>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms384m -XX:MetaspaceSize=256m</test.jvm>
        <!-- Saves page faults, which are expensive in virtual machines. The option exists only on Linux. -->
        <test.hugePages>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</test.hugePages>
        <test.argLine>-Xmx1500m ${test.jvm} ${test.hugePages} --enable-native-access=ALL-UNNAMED ${test.agent}</test.argLine>
        <test.forks>1</test.forks>
        <test.timeoutSeconds>1800</test.timeoutSeconds>

        <!-- The default tier leaves out the tests marked @SystemTest or @FullTierTest. See the profiles "system" and "full". -->
        <excludedGroups>system,full</excludedGroups>

        <classes.directory>classes</classes.directory>
    </properties>

    <dependencyManagement>
        <dependencies>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-protocol</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-protocol</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
                <scope>test</scope>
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
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-participant-sdk</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-launcher</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-sample-bank</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-demo-runner</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.ratis</groupId>
                <artifactId>ratis-server</artifactId>
                <version>${ratis.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.ratis</groupId>
                <artifactId>ratis-client</artifactId>
                <version>${ratis.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.ratis</groupId>
                <artifactId>ratis-grpc</artifactId>
                <version>${ratis.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.ratis</groupId>
                <artifactId>ratis-metrics-dropwizard3</artifactId>
                <version>${ratis.version}</version>
            </dependency>
            <dependency>
                <groupId>io.github.resilience4j</groupId>
                <artifactId>resilience4j-spring-boot4</artifactId>
                <version>${resilience4j.version}</version>
            </dependency>
            <dependency>
                <groupId>io.github.openfeign</groupId>
                <artifactId>feign-core</artifactId>
                <version>${feign.version}</version>
            </dependency>
            <dependency>
                <groupId>io.github.openfeign</groupId>
                <artifactId>feign-hc5</artifactId>
                <version>${feign.version}</version>
            </dependency>
            <dependency>
                <groupId>io.github.openfeign</groupId>
                <artifactId>feign-slf4j</artifactId>
                <version>${feign.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springframework.cloud</groupId>
                <artifactId>spring-cloud-openfeign-core</artifactId>
                <version>${spring-cloud.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springframework.cloud</groupId>
                <artifactId>spring-cloud-starter</artifactId>
                <version>${spring-cloud.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springframework.retry</groupId>
                <artifactId>spring-retry</artifactId>
                <version>${spring-retry.version}</version>
            </dependency>
            <dependency>
                <groupId>net.ttddyy</groupId>
                <artifactId>datasource-proxy</artifactId>
                <version>${datasource-proxy.version}</version>
            </dependency>
            <dependency>
                <groupId>io.vavr</groupId>
                <artifactId>vavr</artifactId>
                <version>${vavr.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springdoc</groupId>
                <artifactId>springdoc-openapi-starter-webmvc-ui</artifactId>
                <version>${springdoc.version}</version>
            </dependency>
            <dependency>
                <groupId>org.greenbytes.http</groupId>
                <artifactId>structured-fields</artifactId>
                <version>${structured-fields.version}</version>
            </dependency>
            <dependency>
                <groupId>org.openjdk.jmh</groupId>
                <artifactId>jmh-core</artifactId>
                <version>${jmh.version}</version>
            </dependency>
            <dependency>
                <groupId>org.openjdk.jmh</groupId>
                <artifactId>jmh-generator-annprocess</artifactId>
                <version>${jmh.version}</version>
            </dependency>
            <dependency>
                <groupId>org.hdrhistogram</groupId>
                <artifactId>HdrHistogram</artifactId>
                <version>${hdrhistogram.version}</version>
            </dependency>
            <dependency>
                <groupId>com.tngtech.archunit</groupId>
                <artifactId>archunit-junit5</artifactId>
                <version>${archunit.version}</version>
                <scope>test</scope>
            </dependency>
            <!-- Helm as a library, for tests on Linux; for other systems it would bring as much again. -->
            <dependency>
                <groupId>com.marcnuri.helm-java</groupId>
                <artifactId>helm-java</artifactId>
                <version>${helm-java.version}</version>
                <scope>test</scope>
                <exclusions>
                    <exclusion>
                        <groupId>com.marcnuri.helm-java</groupId>
                        <artifactId>darwin-amd64</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>com.marcnuri.helm-java</groupId>
                        <artifactId>darwin-arm64</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>com.marcnuri.helm-java</groupId>
                        <artifactId>linux-arm64</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>com.marcnuri.helm-java</groupId>
                        <artifactId>windows-amd64</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>org.mybatis</groupId>
                <artifactId>mybatis</artifactId>
                <version>${mybatis.version}</version>
                <scope>test</scope>
            </dependency>
            <dependency>
                <groupId>org.mybatis</groupId>
                <artifactId>mybatis-spring</artifactId>
                <version>${mybatis-spring.version}</version>
                <scope>test</scope>
            </dependency>
            <dependency>
                <groupId>org.wiremock</groupId>
                <artifactId>wiremock-standalone</artifactId>
                <version>${wiremock.version}</version>
                <scope>test</scope>
            </dependency>
        </dependencies>
    </dependencyManagement>

    <build>
        <outputDirectory>${project.build.directory}/${classes.directory}</outputDirectory>
        <pluginManagement>
            <plugins>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-toolchains-plugin</artifactId>
                    <version>${maven-toolchains-plugin.version}</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-compiler-plugin</artifactId>
                    <configuration>
                        <parameters>true</parameters>
                        <annotationProcessorPathsUseDepMgmt>true</annotationProcessorPathsUseDepMgmt>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-surefire-plugin</artifactId>
                    <configuration>
                        <argLine>${test.argLine}</argLine>
                        <forkCount>${test.forks}</forkCount>
                        <reuseForks>true</reuseForks>
                        <forkedProcessTimeoutInSeconds>${test.timeoutSeconds}</forkedProcessTimeoutInSeconds>
                        <trimStackTrace>true</trimStackTrace>
                        <redirectTestOutputToFile>true</redirectTestOutputToFile>
                        <includes>
                            <include>**/*Test.java</include>
                        </includes>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-failsafe-plugin</artifactId>
                    <configuration>
                        <argLine>${test.argLine}</argLine>
                        <forkCount>${test.forks}</forkCount>
                        <reuseForks>true</reuseForks>
                        <forkedProcessTimeoutInSeconds>${test.timeoutSeconds}</forkedProcessTimeoutInSeconds>
                        <trimStackTrace>true</trimStackTrace>
                        <redirectTestOutputToFile>true</redirectTestOutputToFile>
                        <includes>
                            <include>**/*IT.java</include>
                        </includes>
                        <systemPropertyVariables>
                            <!-- For the tests that build external projects and earlier releases. -->
                            <maven.home>${maven.home}</maven.home>
                            <assent.test.surefire-version>${maven-surefire-plugin.version}</assent.test.surefire-version>
                        </systemPropertyVariables>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-jar-plugin</artifactId>
                    <configuration>
                        <archive>
                            <manifestEntries>
                                <!-- Ratis loads native parts of its transport; this spares "java -jar" the warning. -->
                                <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                            </manifestEntries>
                        </archive>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-checkstyle-plugin</artifactId>
                    <version>${maven-checkstyle-plugin.version}</version>
                    <dependencies>
                        <dependency>
                            <groupId>com.puppycrawl.tools</groupId>
                            <artifactId>checkstyle</artifactId>
                            <version>${checkstyle.version}</version>
                        </dependency>
                    </dependencies>
                </plugin>
                <plugin>
                    <groupId>com.diffplug.spotless</groupId>
                    <artifactId>spotless-maven-plugin</artifactId>
                    <version>${spotless-maven-plugin.version}</version>
                    <configuration>
                        <java>
                            <palantirJavaFormat>
                                <version>${palantir-java-format.version}</version>
                            </palantirJavaFormat>
                        </java>
                    </configuration>
                </plugin>
            </plugins>
        </pluginManagement>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-enforcer-plugin</artifactId>
                <executions>
                    <execution>
                        <id>tools-are-recent-enough</id>
                        <goals>
                            <goal>enforce</goal>
                        </goals>
                        <configuration>
                            <rules>
                                <requireMavenVersion>
                                    <version>[3.8.6,)</version>
                                    <message>Maven 3.8.6 or newer is needed: install it or use ./mvnw.</message>
                                </requireMavenVersion>
                                <requireJavaVersion>
                                    <version>[17,)</version>
                                    <message>Maven must run on Java 17 or newer (the code is compiled by an installed JDK of version 21 or newer).</message>
                                </requireJavaVersion>
                            </rules>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-resources-plugin</artifactId>
                <executions>
                    <execution>
                        <id>licence-in-every-jar</id>
                        <phase>process-resources</phase>
                        <goals>
                            <goal>copy-resources</goal>
                        </goals>
                        <configuration>
                            <outputDirectory>${project.build.outputDirectory}/META-INF</outputDirectory>
                            <resources>
                                <resource>
                                    <directory>${maven.multiModuleProjectDirectory}</directory>
                                    <includes>
                                        <include>LICENSE</include>
                                    </includes>
                                </resource>
                            </resources>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-source-plugin</artifactId>
                <executions>
                    <execution>
                        <id>sources-for-users</id>
                        <goals>
                            <goal>jar-no-fork</goal>
                        </goals>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-checkstyle-plugin</artifactId>
                <executions>
                    <execution>
                        <id>sizes-of-main-code</id>
                        <phase>verify</phase>
                        <goals>
                            <goal>check</goal>
                        </goals>
                        <configuration>
                            <configLocation>${maven.multiModuleProjectDirectory}/config/checkstyle/main.xml</configLocation>
                            <sourceDirectories>
                                <sourceDirectory>${project.build.sourceDirectory}</sourceDirectory>
                            </sourceDirectories>
                        </configuration>
                    </execution>
                    <execution>
                        <id>sizes-of-tests</id>
                        <phase>verify</phase>
                        <goals>
                            <goal>check</goal>
                        </goals>
                        <configuration>
                            <configLocation>${maven.multiModuleProjectDirectory}/config/checkstyle/test.xml</configLocation>
                            <sourceDirectories>
                                <sourceDirectory>${project.build.testSourceDirectory}</sourceDirectory>
                            </sourceDirectories>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- The second test tier: only the tests marked @SystemTest. The default tier has done the static checks. -->
            <id>system</id>
            <properties>
                <groups>system</groups>
                <!-- A class may have tests in both tiers. Its second report must not replace the first. -->
                <surefire.reportNameSuffix>system</surefire.reportNameSuffix>
                <excludedGroups/>
                <test.forks>2</test.forks>
                <maven.source.skip>true</maven.source.skip>
                <checkstyle.skip>true</checkstyle.skip>
                <spotless.check.skip>true</spotless.check.skip>
                <exec.skip>true</exec.skip>
            </properties>
        </profile>
        <profile>
            <!-- The third test tier: the tests marked @Sampled, with every crash point and the long simulation. -->
            <id>full</id>
            <properties>
                <groups>sampled</groups>
                <surefire.reportNameSuffix>full</surefire.reportNameSuffix>
                <excludedGroups/>
                <test.timeoutSeconds>14400</test.timeoutSeconds>
            </properties>
            <build>
                <pluginManagement>
                    <plugins>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-surefire-plugin</artifactId>
                            <configuration>
                                <systemPropertyVariables>
                                    <assent.sim.seeds>100000</assent.sim.seeds>
                                    <assent.test.require-databases>true</assent.test.require-databases>
                                </systemPropertyVariables>
                            </configuration>
                        </plugin>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-failsafe-plugin</artifactId>
                            <configuration>
                                <systemPropertyVariables>
                                    <assent.tour>whole</assent.tour>
                                    <assent.test.require-databases>true</assent.test.require-databases>
                                </systemPropertyVariables>
                            </configuration>
                        </plugin>
                    </plugins>
                </pluginManagement>
            </build>
        </profile>
        <profile>
            <!-- A build with -Dmaven.test.skip, such as that of ./demo, also skips the static analysis. Its classes go to
                 a separate directory, because a later "mvn verify" would take them for up to date and not analyse them. -->
            <id>no-tests</id>
            <activation>
                <property>
                    <name>maven.test.skip</name>
                </property>
            </activation>
            <properties>
                <classes.directory>unchecked-classes</classes.directory>
            </properties>
        </profile>
        <profile>
            <id>static-analysis</id>
            <activation>
                <property>
                    <name>!maven.test.skip</name>
                </property>
            </activation>
            <build>
                <pluginManagement>
                    <plugins>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-compiler-plugin</artifactId>
                            <configuration>
                                <!-- Error Prone needs the compiler's internals (-J below), so the compiler has its own process. -->
                                <fork>true</fork>
                                <annotationProcessorPaths>
                                    <path>
                                        <groupId>com.google.errorprone</groupId>
                                        <artifactId>error_prone_core</artifactId>
                                        <version>${error-prone.version}</version>
                                    </path>
                                    <path>
                                        <groupId>com.uber.nullaway</groupId>
                                        <artifactId>nullaway</artifactId>
                                        <version>${nullaway.version}</version>
                                    </path>
                                </annotationProcessorPaths>
                                <compilerArgs>
                                    <!-- Off: processing (annotations that only the container reads have no processor), classfile
                                         (libraries refer to annotations that they do not ship), path (a module may have
                                         no sources yet, a library's manifest may name files that are not there), serial (nothing
                                         here is serialized by Java, the ids would be noise in every exception). -->
                                    <arg>-Xlint:all,-processing,-classfile,-path,-serial</arg>
                                    <arg>-Werror</arg>
                                    <arg>-XDcompilePolicy=simple</arg>
                                    <arg>--should-stop=ifError=FLOW</arg>
                                    <!-- NullAway reads type annotations of class files; JDK 21 keeps them only when asked. -->
                                    <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                                    <!-- The compiler's process is too short-lived to repay the optimising JIT compiler. -->
                                    <arg>-J-XX:TieredStopAtLevel=1</arg>
                                    <arg>-J-XX:+UseSerialGC</arg>
                                    <!-- Guava inside Error Prone uses Unsafe; JDK 24 and later would warn on every build. -->
                                    <arg>-J-Dsun.misc.unsafe.memory.access=allow</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                                    <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
                                    <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                                    <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
                                </compilerArgs>
                            </configuration>
                            <executions>
                                <execution>
                                    <id>default-compile</id>
                                    <configuration>
                                        <compilerArgs combine.children="append">
                                            <arg>-Xplugin:ErrorProne ${error-prone.checks} -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=io.assent -XepOpt:NullAway:JSpecifyMode=true</arg>
                                        </compilerArgs>
                                    </configuration>
                                </execution>
                                <execution>
                                    <id>default-testCompile</id>
                                    <configuration>
                                        <compilerArgs combine.children="append">
                                            <arg>-Xplugin:ErrorProne ${error-prone.checks} -Xep:NullAway:OFF</arg>
                                        </compilerArgs>
                                    </configuration>
                                </execution>
                            </executions>
                        </plugin>
                    </plugins>
                </pluginManagement>
            </build>
        </profile>
        <profile>
            <id>maven-runs-on-the-language-level</id>
            <activation>
                <jdk>[21,)</jdk>
            </activation>
            <build>
                <plugins>
                    <plugin>
                        <groupId>com.diffplug.spotless</groupId>
                        <artifactId>spotless-maven-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>format</id>
                                <phase>verify</phase>
                                <goals>
                                    <goal>${format}</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <profile>
            <!-- Selects an installed JDK 21 or newer for compiling and testing. The formatter parses with the JDK that
                 runs it, so the launcher module starts Maven once more on the selected JDK to check all modules. -->
            <id>maven-runs-on-an-older-jdk</id>
            <activation>
                <jdk>(,21)</jdk>
            </activation>
            <properties>
                <spotlessFiles>.*</spotlessFiles>
            </properties>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-toolchains-plugin</artifactId>
                        <executions>
                            <execution>
                                <!-- Maven prints this id when the goal fails: it is the advice. -->
                                <id>install-a-JDK-of-version-21-or-newer</id>
                                <goals>
                                    <goal>select-jdk-toolchain</goal>
                                </goals>
                                <configuration>
                                    <version>[21,)</version>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
