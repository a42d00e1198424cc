<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <!-- An imported BOM cannot override the versions that the root POM inherits from Spring Boot 4, so this POM is
         not its child. -->
    <parent>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-starter-parent</artifactId>
        <version>3.5.16</version>
        <relativePath/>
    </parent>

    <groupId>io.assent</groupId>
    <artifactId>assent-boot3</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <packaging>pom</packaging>
    <name>Assent for Spring Boot 3.5</name>
    <description>Parent of the modules that build the sources of another module for Spring Boot 3.5.</description>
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

    <properties>
        <!-- Same values as in the root POM. -->
        <java.version>21</java.version>
        <maven-surefire-plugin.version>3.6.1</maven-surefire-plugin.version>
        <maven-toolchains-plugin.version>3.2.0</maven-toolchains-plugin.version>
        <palantir-java-format.version>2.103.0</palantir-java-format.version>
        <spotless-maven-plugin.version>3.11.0</spotless-maven-plugin.version>
        <!-- The rewritten sources of the module in the directory "shared.module". -->
        <shared.sources>${project.build.directory}/generated-shared</shared.sources>
        <!-- The tests run only in the profiles "system" and "full". -->
        <maven.test.skip>true</maven.test.skip>
    </properties>

    <build>
        <sourceDirectory>${shared.sources}/main/java</sourceDirectory>
        <testSourceDirectory>${shared.sources}/test/java</testSourceDirectory>
        <resources>
            <resource>
                <directory>${shared.sources}/main/resources</directory>
            </resource>
            <resource>
                <directory>${maven.multiModuleProjectDirectory}</directory>
                <targetPath>META-INF</targetPath>
                <includes>
                    <include>LICENSE</include>
                </includes>
            </resource>
        </resources>
        <testResources>
            <testResource>
                <directory>${shared.sources}/test/resources</directory>
            </testResource>
        </testResources>
        <pluginManagement>
            <plugins>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-antrun-plugin</artifactId>
                    <executions>
                        <execution>
                            <id>rewrite-shared-sources</id>
                            <phase>generate-sources</phase>
                            <goals>
                                <goal>run</goal>
                            </goals>
                            <configuration>
                                <target>
                                    <property name="renames" location="../renames.properties"/>
                                    <dependset>
                                        <sources>
                                            <file file="${renames}"/>
                                        </sources>
                                        <targets>
                                            <fileset dir="${shared.sources}" erroronmissingdir="false"/>
                                        </targets>
                                    </dependset>
                                    <sync todir="${shared.sources}" granularity="0">
                                        <fileset dir="../../../${shared.module}/src" excludesfile="../excludes.txt"/>
                                        <fileset dir="src" erroronmissingdir="false"/>
                                    </sync>
                                    <replace dir="${shared.sources}" includes="**/*.java **/*.factories **/*.imports" encoding="UTF-8" replacefilterfile="${renames}"/>
                                </target>
                            </configuration>
                        </execution>
                    </executions>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-compiler-plugin</artifactId>
                    <configuration>
                        <fork>true</fork>
                        <compilerArgs>
                            <arg>-J-XX:TieredStopAtLevel=1</arg>
                            <arg>-J-XX:+UseSerialGC</arg>
                        </compilerArgs>
                    </configuration>
                </plugin>
            </plugins>
        </pluginManagement>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <configuration>
                    <argLine>-Xmx1500m -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=512m -XX:-UseCodeCacheFlushing -XX:+UseSerialGC -XX:MetaspaceSize=256m -XX:+EnableDynamicAgentLoading --enable-native-access=ALL-UNNAMED</argLine>
                    <forkedProcessTimeoutInSeconds>3600</forkedProcessTimeoutInSeconds>
                    <trimStackTrace>true</trimStackTrace>
                    <redirectTestOutputToFile>true</redirectTestOutputToFile>
                    <reportNameSuffix>boot3</reportNameSuffix>
                    <systemPropertyVariables>
                        <assent.test.require-databases>true</assent.test.require-databases>
                    </systemPropertyVariables>
                    <classpathDependencyExcludes>
                        <exclude>jakarta.servlet:jakarta.servlet-api</exclude>
                    </classpathDependencyExcludes>
                </configuration>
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
            <!-- The shared sources are checked in their own modules. -->
            <plugin>
                <groupId>com.diffplug.spotless</groupId>
                <artifactId>spotless-maven-plugin</artifactId>
                <version>${spotless-maven-plugin.version}</version>
                <configuration>
                    <java>
                        <includes>
                            <include>src/**/*.java</include>
                        </includes>
                        <palantirJavaFormat>
                            <version>${palantir-java-format.version}</version>
                        </palantirJavaFormat>
                    </java>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <id>system</id>
            <properties>
                <maven.test.skip>false</maven.test.skip>
                <maven.source.skip>true</maven.source.skip>
            </properties>
        </profile>
        <profile>
            <id>full</id>
            <properties>
                <maven.test.skip>false</maven.test.skip>
                <maven.source.skip>true</maven.source.skip>
            </properties>
        </profile>
        <profile>
            <id>maven-runs-on-the-language-level</id>
            <activation>
                <jdk>[21,)</jdk>
                <property>
                    <name>lint</name>
                </property>
            </activation>
            <build>
                <plugins>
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
            <id>maven-runs-on-an-older-jdk</id>
            <activation>
                <jdk>(,21)</jdk>
            </activation>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-toolchains-plugin</artifactId>
                        <version>${maven-toolchains-plugin.version}</version>
                        <executions>
                            <execution>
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
