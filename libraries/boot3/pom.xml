<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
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

    <properties>
        <!-- Same values as in the root POM. -->
        <java.version>25</java.version>
        <flatten-maven-plugin.version>1.10.2</flatten-maven-plugin.version>
        <maven-gpg-plugin.version>3.2.8</maven-gpg-plugin.version>
        <maven-surefire-plugin.version>3.7.0</maven-surefire-plugin.version>
        <palantir-java-format.version>2.103.0</palantir-java-format.version>
        <spotless-maven-plugin.version>3.12.0</spotless-maven-plugin.version>
        <!-- The rewritten sources of the module in the directory "shared.module". -->
        <shared.sources>${project.build.directory}/generated-shared</shared.sources>
        <!-- The tests run only in the profiles "system" and "full". -->
        <maven.test.skip>true</maven.test.skip>
        <!-- Set by deploy/release. -->
        <release.url/>
        <release.scm/>
        <release.developer/>
        <release.email/>
        <!-- False in the modules that a release publishes in its Maven repository. -->
        <release.skip.repository>true</release.skip.repository>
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
                    <include>NOTICE</include>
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
            </plugins>
        </pluginManagement>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <configuration>
                    <argLine>-Xmx1500m -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=512m -XX:-UseCodeCacheFlushing -XX:+UseSerialGC -Xms1g -XX:MetaspaceSize=512m -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Dserver.tomcat.basedir=target/tomcat -XX:+EnableDynamicAgentLoading --enable-native-access=ALL-UNNAMED</argLine>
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
            <id>lint</id>
            <activation>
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
            <!-- As in the root POM. -->
            <id>release</id>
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
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
