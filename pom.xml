<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
    <modelVersion>4.0.0</modelVersion>

    <!-- The versions and quality plugins of the modules are here. The modules in libraries/boot3 have another parent,
         so they repeat some versions. SpringBoot3Test checks that those are equal. -->
    <parent>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-starter-parent</artifactId>
        <version>4.2.1</version>
        <relativePath/>
    </parent>

    <groupId>io.assent</groupId>
    <artifactId>assent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <packaging>pom</packaging>
    <name>Assent</name>
    <description>A distributed-transaction coordinator: two-phase, three-phase and Paxos commit over a replicated log.</description>

    <!-- The addresses and the developer are parameters of a release. Without these elements, the modules would inherit
         those of Spring Boot. -->
    <url>${release.url}</url>

    <licenses>
        <license>
            <name>Apache-2.0</name>
            <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
        </license>
    </licenses>

    <developers>
        <developer>
            <name>${release.developer}</name>
            <email>${release.email}</email>
        </developer>
    </developers>

    <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false"
         child.scm.developerConnection.inherit.append.path="false">
        <url>${release.url}</url>
        <connection>${release.scm}</connection>
        <developerConnection>${release.scm}</developerConnection>
    </scm>

    <modules>
        <module>libraries/protocol</module>
        <module>libraries/launcher</module>
        <module>libraries/transport</module>
        <!-- These two take longest, so they start first. -->
        <module>participant-sdk</module>
        <module>coordinator</module>
        <module>cli</module>
        <module>clients/compliance-kit</module>
        <module>resolver</module>
        <module>libraries/test-support</module>
        <module>libraries/boot3</module>
        <module>libraries/boot3/participant-sdk</module>
        <module>libraries/boot3/test-support</module>
        <module>sample-bank</module>
        <module>samples/checkout</module>
        <module>samples/trips</module>
        <module>samples/demo-runner</module>
        <module>testing/system-tests</module>
        <module>testing/benchmarks</module>
    </modules>

    <properties>
        <java.version>25</java.version>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>

        <!-- Overrides of Spring Boot's choice. -->
        <!-- Later versions keep only part of a prepared branch if they are killed during its commit. -->
        <h2.version>2.4.240</h2.version>
        <maven-surefire-plugin.version>3.7.0</maven-surefire-plugin.version>
        <maven-failsafe-plugin.version>3.7.0</maven-failsafe-plugin.version>

        <!-- Libraries that Spring Boot does not manage. -->
        <archunit.version>1.5.1</archunit.version>
        <aws-jdbc-wrapper.version>4.4.0</aws-jdbc-wrapper.version>
        <commons-math3.version>3.6.1</commons-math3.version>
        <datasource-proxy.version>1.11.1</datasource-proxy.version>
        <druid.version>1.2.28</druid.version>
        <dynamic-datasource.version>4.5.0</dynamic-datasource.version>
        <feign.version>13.17</feign.version>
        <hdrhistogram.version>2.2.2</hdrhistogram.version>
        <helm-java.version>0.0.21</helm-java.version>
        <japicmp.version>1.1.0</japicmp.version>
        <jdbi.version>3.56.0</jdbi.version>
        <json-schema-validator.version>3.0.9</json-schema-validator.version>
        <!-- MyBatis-Plus does not run on 3.6. -->
        <mybatis.version>3.5.20</mybatis.version>
        <mybatis-plus.version>3.5.19</mybatis-plus.version>
        <mybatis-spring.version>4.1.0</mybatis-spring.version>
        <p6spy.version>3.9.1</p6spy.version>
        <picocli.version>4.7.7</picocli.version>
        <ratis.version>3.3.1</ratis.version>
        <!-- The gRPC and Netty of Ratis. This release has fixes that the one of ratis.version lacks. -->
        <ratis-thirdparty.version>1.1.2</ratis-thirdparty.version>
        <resilience4j.version>2.4.0</resilience4j.version>
        <rocksdb.version>11.14.0</rocksdb.version>
        <sa-token.version>1.44.0</sa-token.version>
        <shedlock.version>6.9.2</shedlock.version>
        <spring-cloud.version>5.1.1</spring-cloud.version>
        <spring-cloud-circuitbreaker.version>5.1.0</spring-cloud-circuitbreaker.version>
        <spring-modulith.version>2.1.1</spring-modulith.version>
        <spring-retry.version>2.0.13</spring-retry.version>
        <springdoc.version>3.4.0</springdoc.version>
        <structured-fields.version>0.6</structured-fields.version>
        <vavr.version>1.1.0</vavr.version>
        <wiremock.version>3.13.3</wiremock.version>

        <!-- Tools of the build. -->
        <error-prone.version>2.54.0</error-prone.version>
        <nullaway.version>0.14.4</nullaway.version>
        <!-- Off: InvalidParam (guesses typing errors in Javadoc from similar words, mostly wrongly),
             InlineFormatString (a long template is easier to read as a named constant). -->
        <error-prone.checks>-XepExcludedPaths:.*/target/generated-.* -Xep:InvalidParam:OFF -Xep:InlineFormatString:OFF</error-prone.checks>
        <checkstyle.version>14.6.0</checkstyle.version>
        <palantir-java-format.version>2.103.0</palantir-java-format.version>
        <flatten-maven-plugin.version>1.10.2</flatten-maven-plugin.version>
        <license-maven-plugin.version>2.11.0</license-maven-plugin.version>
        <maven-checkstyle-plugin.version>3.6.0</maven-checkstyle-plugin.version>
        <maven-gpg-plugin.version>3.2.8</maven-gpg-plugin.version>
        <spotless-maven-plugin.version>3.12.0</spotless-maven-plugin.version>

        <!-- Set by modules whose tests have Mockito on the class path. -->
        <test.agent/>
        <!-- Mockito appends to the boot class path, which makes the JVM warn if it uses class data sharing. -->
        <test.mockito>-javaagent:@{org.mockito:mockito-core:jar} -Xshare:off</test.mockito>
        <!-- Ratis and RocksDB use native code, and Netty uses Unsafe. See deploy/jvm.options. -->
        <test.access>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</test.access>
        <!-- Most test JVMs are too short-lived to repay the optimising compiler. Without it, the code cache is so small
             that the JVM would keep discarding compiled code, each time with a full collection. -->
        <test.jvm>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=512m -XX:-UseCodeCacheFlushing -XX:+UseSerialGC -Xms1g -XX:MetaspaceSize=512m</test.jvm>
        <!-- Saves page faults, which are expensive in virtual machines. The option exists only on Linux. -->
        <test.hugePages>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</test.hugePages>
        <!-- Loading classes dominates many tests, so only the second tier verifies them. The servers that a test starts
             inherit these options. -->
        <test.classes>-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</test.classes>
        <!-- By default, each Tomcat creates a temporary directory and never deletes it. -->
        <test.tomcat>-Dserver.tomcat.basedir=target/tomcat</test.tomcat>
        <test.argLine>-Xmx1500m ${test.jvm} ${test.classes} ${test.hugePages} ${test.tomcat} ${test.access} ${test.agent}</test.argLine>
        <test.forks>1</test.forks>
        <!-- The first tier does not list its passing tests. The other tiers print each class. -->
        <test.quiet>true</test.quiet>
        <!-- For the modules whose slower tiers repay a second JVM, which loads all classes again. -->
        <test.slowTierForks>1</test.slowTierForks>
        <test.timeoutSeconds>1800</test.timeoutSeconds>

        <!-- The first tier leaves out the tests marked @SystemTest or @FullTierTest, and without -Dlint also the rules for
             package dependencies. See the profiles "system" and "full". -->
        <test.firstTierExcludes>system,full,architecture</test.firstTierExcludes>
        <excludedGroups>${test.firstTierExcludes}</excludedGroups>

        <!-- Set by deploy/release. -->
        <release.url/>
        <release.scm/>
        <release.developer/>
        <release.email/>
        <!-- False in the modules that a release publishes in its Maven repository. -->
        <release.skip.repository>true</release.skip.repository>
        <maven.source.skip>${release.skip.repository}</maven.source.skip>
        <!-- False in the modules whose executable jar is in the archive of a release. -->
        <release.skip.archive>true</release.skip.archive>
    </properties>

    <!-- Only the dependencies that several modules use. -->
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
                <artifactId>assent-test</artifactId>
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
                <artifactId>ratis-thirdparty-misc</artifactId>
                <version>${ratis-thirdparty.version}</version>
            </dependency>
            <dependency>
                <groupId>info.picocli</groupId>
                <artifactId>picocli</artifactId>
                <version>${picocli.version}</version>
            </dependency>
            <dependency>
                <groupId>io.github.resilience4j</groupId>
                <artifactId>resilience4j-spring-boot4</artifactId>
                <version>${resilience4j.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springframework.cloud</groupId>
                <artifactId>spring-cloud-commons</artifactId>
                <version>${spring-cloud.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springframework.cloud</groupId>
                <artifactId>spring-cloud-circuitbreaker-resilience4j</artifactId>
                <version>${spring-cloud-circuitbreaker.version}</version>
                <exclusions>
                    <!-- Its beans clash with those of resilience4j-spring-boot4. -->
                    <exclusion>
                        <groupId>io.github.resilience4j</groupId>
                        <artifactId>resilience4j-spring-boot3</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>org.springframework.modulith</groupId>
                <artifactId>spring-modulith-events-jackson</artifactId>
                <version>${spring-modulith.version}</version>
            </dependency>
            <dependency>
                <groupId>org.springframework.modulith</groupId>
                <artifactId>spring-modulith-events-jdbc</artifactId>
                <version>${spring-modulith.version}</version>
            </dependency>
            <dependency>
                <groupId>org.greenbytes.http</groupId>
                <artifactId>structured-fields</artifactId>
                <version>${structured-fields.version}</version>
            </dependency>
            <dependency>
                <groupId>com.tngtech.archunit</groupId>
                <artifactId>archunit-junit5</artifactId>
                <version>${archunit.version}</version>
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
        <pluginManagement>
            <plugins>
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
                        <statelessTestsetInfoReporter>
                            <disable>${test.quiet}</disable>
                        </statelessTestsetInfoReporter>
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
                                <Implementation-Version>${manifest.version}</Implementation-Version>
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
                            <includes>
                                <include>src/main/java/**/*.java</include>
                                <include>src/test/java/**/*.java</include>
                                <include>docs/examples/tutorial/*/src/**/*.java</include>
                            </includes>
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
                        <inherited>false</inherited>
                        <goals>
                            <goal>enforce</goal>
                        </goals>
                        <configuration>
                            <rules>
                                <requireMavenVersion>
                                    <version>[3.10.0,)</version>
                                    <message>Maven 3.10 or later is required. Install it, or use ./mvnw.</message>
                                </requireMavenVersion>
                                <requireJavaVersion>
                                    <version>[${java.version},)</version>
                                    <message>JDK ${java.version} or later is required. Install it, and set JAVA_HOME to its directory.</message>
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
                                        <include>NOTICE</include>
                                    </includes>
                                </resource>
                            </resources>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.codehaus.mojo</groupId>
                <artifactId>build-helper-maven-plugin</artifactId>
                <executions>
                    <execution>
                        <id>manifest-version</id>
                        <phase>prepare-package</phase>
                        <goals>
                            <goal>bsh-property</goal>
                        </goals>
                        <configuration>
                            <source>source(session.request.multiModuleProjectDirectory + "/.mvn/manifest-version.bsh");</source>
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
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- Surefire checks only that a selected class exists. This also fails if all its tests are in another tier. -->
            <id>selected-for-surefire</id>
            <activation>
                <property>
                    <name>test</name>
                </property>
            </activation>
            <properties>
                <surefire.failIfNoSpecifiedTests>true</surefire.failIfNoSpecifiedTests>
            </properties>
            <build>
                <pluginManagement>
                    <plugins>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-surefire-plugin</artifactId>
                            <configuration>
                                <failIfNoTests>${surefire.failIfNoSpecifiedTests}</failIfNoTests>
                            </configuration>
                        </plugin>
                    </plugins>
                </pluginManagement>
            </build>
        </profile>
        <profile>
            <!-- The same for Failsafe. -->
            <id>selected-for-failsafe</id>
            <activation>
                <property>
                    <name>it.test</name>
                </property>
            </activation>
            <properties>
                <failsafe.failIfNoSpecifiedTests>true</failsafe.failIfNoSpecifiedTests>
            </properties>
            <build>
                <pluginManagement>
                    <plugins>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-failsafe-plugin</artifactId>
                            <configuration>
                                <failIfNoTests>${failsafe.failIfNoSpecifiedTests}</failIfNoTests>
                            </configuration>
                        </plugin>
                    </plugins>
                </pluginManagement>
            </build>
        </profile>
        <profile>
            <!-- For .ci/test and .ci/full: the selected tests of every tier. The profiles below can narrow that down. -->
            <id>named</id>
            <properties>
                <excludedGroups/>
                <test.slowTierForks>2</test.slowTierForks>
                <test.quiet>false</test.quiet>
                <test.timeoutSeconds>14400</test.timeoutSeconds>
                <maven.source.skip>true</maven.source.skip>
            </properties>
        </profile>
        <profile>
            <!-- The second test tier: only the tests marked @SystemTest, and the rules for package dependencies. -->
            <id>system</id>
            <properties>
                <groups>system,architecture</groups>
                <!-- A class may have tests in both tiers. Its second report must not replace the first. -->
                <surefire.reportNameSuffix>system</surefire.reportNameSuffix>
                <excludedGroups>full</excludedGroups>
                <!-- Verifies classes. The training runs name that option, which needs this one. -->
                <test.classes>-XX:+UnlockDiagnosticVMOptions</test.classes>
                <test.forks>2</test.forks>
                <test.slowTierForks>2</test.slowTierForks>
                <test.quiet>false</test.quiet>
                <test.timeoutSeconds>3600</test.timeoutSeconds>
                <maven.source.skip>true</maven.source.skip>
            </properties>
        </profile>
        <profile>
            <!-- The third test tier: the tests marked @Sampled, with every crash point and the long simulation. -->
            <id>full</id>
            <properties>
                <groups>sampled</groups>
                <surefire.reportNameSuffix>full</surefire.reportNameSuffix>
                <excludedGroups/>
                <test.slowTierForks>2</test.slowTierForks>
                <test.quiet>false</test.quiet>
                <test.timeoutSeconds>14400</test.timeoutSeconds>
                <maven.source.skip>true</maven.source.skip>
            </properties>
            <build>
                <pluginManagement>
                    <plugins>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-surefire-plugin</artifactId>
                            <configuration>
                                <systemPropertyVariables>
                                    <assent.test.exhaustive>true</assent.test.exhaustive>
                                    <assent.test.require-databases>true</assent.test.require-databases>
                                </systemPropertyVariables>
                            </configuration>
                        </plugin>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-failsafe-plugin</artifactId>
                            <configuration>
                                <systemPropertyVariables>
                                    <assent.test.exhaustive>true</assent.test.exhaustive>
                                    <assent.test.require-databases>true</assent.test.require-databases>
                                </systemPropertyVariables>
                            </configuration>
                        </plugin>
                    </plugins>
                </pluginManagement>
            </build>
        </profile>
        <profile>
            <!-- With -Dlint: Error Prone, NullAway, Checkstyle, ArchUnit and the formatter. -->
            <id>lint</id>
            <activation>
                <property>
                    <name>lint</name>
                </property>
            </activation>
            <properties>
                <test.firstTierExcludes>system,full</test.firstTierExcludes>
            </properties>
            <build>
                <pluginManagement>
                    <plugins>
                        <plugin>
                            <groupId>org.apache.maven.plugins</groupId>
                            <artifactId>maven-compiler-plugin</artifactId>
                            <configuration>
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
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-clean-plugin</artifactId>
                        <executions>
                            <execution>
                                <!-- The compiler would not analyse classes that a build without -Dlint left up to date. -->
                                <id>force-compilation</id>
                                <phase>initialize</phase>
                                <goals>
                                    <goal>clean</goal>
                                </goals>
                                <configuration>
                                    <excludeDefaultDirectories>true</excludeDefaultDirectories>
                                    <filesets>
                                        <fileset>
                                            <directory>${project.build.outputDirectory}</directory>
                                        </fileset>
                                        <fileset>
                                            <directory>${project.build.testOutputDirectory}</directory>
                                        </fileset>
                                    </filesets>
                                </configuration>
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
                                    <configLocation>${maven.multiModuleProjectDirectory}/.mvn/checkstyle/main.xml</configLocation>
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
                                    <configLocation>${maven.multiModuleProjectDirectory}/.mvn/checkstyle/test.xml</configLocation>
                                    <sourceDirectories>
                                        <sourceDirectory>${project.build.testSourceDirectory}</sourceDirectory>
                                    </sourceDirectories>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>com.diffplug.spotless</groupId>
                        <artifactId>spotless-maven-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>format</id>
                                <goals>
                                    <goal>check</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <profile>
            <!-- For deploy/site/build: one Javadoc of the packages for applications. -->
            <id>site</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-javadoc-plugin</artifactId>
                        <inherited>false</inherited>
                        <executions>
                            <execution>
                                <id>javadoc-for-the-site</id>
                                <!-- Javadoc reads the sources of all modules, so none needs to be compiled. -->
                                <phase>validate</phase>
                                <goals>
                                    <goal>aggregate-no-fork</goal>
                                </goals>
                            </execution>
                        </executions>
                        <configuration>
                            <sourceFileIncludes>
                                <sourceFileInclude>io/assent/participant/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/participant/action/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/participant/facts/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/participant/file/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/participant/initiator/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/participant/saga/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/protocol/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/protocol/api/*.java</sourceFileInclude>
                                <sourceFileInclude>io/assent/test/*.java</sourceFileInclude>
                            </sourceFileIncludes>
                            <outputDirectory>${project.build.directory}/site-javadoc</outputDirectory>
                            <staleDataPath>${project.build.directory}/site-javadoc/inputs.txt</staleDataPath>
                            <header><![CDATA[<a href="{@docRoot}/../docs/index.html" style="color: inherit">Manual</a>]]></header>
                            <bottom>Assent is licensed under the Apache License, Version 2.0.</bottom>
                            <use>false</use>
                            <doclint>reference</doclint>
                            <!-- Resolving links to other projects would need the network. -->
                            <detectJavaApiLink>false</detectJavaApiLink>
                            <detectOfflineLinks>false</detectOfflineLinks>
                            <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
                        </configuration>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <profile>
            <!-- For deploy/release. See docs/internals/releasing.md. -->
            <id>release</id>
            <modules>
                <module>libraries/bom</module>
            </modules>
            <properties>
                <maven.install.skip>true</maven.install.skip>
                <maven.deploy.skip>${release.skip.repository}</maven.deploy.skip>
                <maven.javadoc.skip>${release.skip.repository}</maven.javadoc.skip>
                <gpg.skip>${release.skip.repository}</gpg.skip>
            </properties>
            <build>
                <plugins>
                    <!-- A published POM has no parent, no test dependencies and no properties. -->
                    <plugin>
                        <groupId>org.codehaus.mojo</groupId>
                        <artifactId>flatten-maven-plugin</artifactId>
                        <version>${flatten-maven-plugin.version}</version>
                        <configuration>
                            <flattenMode>ossrh</flattenMode>
                        </configuration>
                        <executions>
                            <execution>
                                <id>standalone-pom</id>
                                <phase>process-resources</phase>
                                <goals>
                                    <goal>flatten</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-javadoc-plugin</artifactId>
                        <configuration>
                            <excludePackageNames>*.autoconfigure:*.internal.*</excludePackageNames>
                            <doclint>none</doclint>
                            <quiet>true</quiet>
                            <!-- Resolving links to other projects would need the network. -->
                            <detectJavaApiLink>false</detectJavaApiLink>
                            <detectOfflineLinks>false</detectOfflineLinks>
                        </configuration>
                        <executions>
                            <execution>
                                <id>javadoc-for-users</id>
                                <goals>
                                    <goal>jar</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-gpg-plugin</artifactId>
                        <version>${maven-gpg-plugin.version}</version>
                        <executions>
                            <execution>
                                <id>signatures</id>
                                <goals>
                                    <goal>sign</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                    <!-- The next three plugins describe the libraries that an executable jar bundles, in target/licenses. -->
                    <plugin>
                        <groupId>org.codehaus.mojo</groupId>
                        <artifactId>license-maven-plugin</artifactId>
                        <version>${license-maven-plugin.version}</version>
                        <executions>
                            <execution>
                                <id>list-of-licences</id>
                                <phase>verify</phase>
                                <goals>
                                    <goal>add-third-party</goal>
                                </goals>
                                <configuration>
                                    <skipAddThirdParty>${release.skip.archive}</skipAddThirdParty>
                                    <outputDirectory>${project.build.directory}/licenses</outputDirectory>
                                    <excludedGroups>io\.assent</excludedGroups>
                                    <includedScopes>compile,runtime</includedScopes>
                                    <failOnMissing>true</failOnMissing>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-dependency-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>texts-of-licences</id>
                                <phase>verify</phase>
                                <goals>
                                    <goal>unpack-dependencies</goal>
                                </goals>
                                <configuration>
                                    <skip>${release.skip.archive}</skip>
                                    <outputDirectory>${project.build.directory}/licenses</outputDirectory>
                                    <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
                                    <excludeGroupIds>io.assent</excludeGroupIds>
                                    <includeScope>runtime</includeScope>
                                    <includes>%regex[(?i).*(licen[cs]e|notice)[^/]*]</includes>
                                    <excludes>**/*.class</excludes>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.cyclonedx</groupId>
                        <artifactId>cyclonedx-maven-plugin</artifactId>
                        <executions>
                            <!-- Spring Boot's execution would describe the whole build, and put the result in the jar. -->
                            <execution>
                                <id>default</id>
                                <phase>none</phase>
                            </execution>
                            <execution>
                                <id>sbom</id>
                                <goals>
                                    <goal>makeBom</goal>
                                </goals>
                                <configuration>
                                    <skip>${release.skip.archive}</skip>
                                    <skipNotDeployed>false</skipNotDeployed>
                                    <projectType>application</projectType>
                                    <outputDirectory>${project.build.directory}/licenses</outputDirectory>
                                    <outputFormat>json</outputFormat>
                                    <outputName>sbom.cdx</outputName>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
