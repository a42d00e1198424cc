<?xml version="1.0" encoding="UTF-8"?>
<!-- ReleaseIT replaces the words between at signs. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-starter-parent</artifactId>
        <version>@boot@</version>
        <relativePath/>
    </parent>

    <groupId>com.example</groupId>
    <artifactId>shop</artifactId>
    <version>1.0</version>

    <properties>
        <java.version>25</java.version>
        <!-- Later versions of H2 can lose part of a transaction in a crash. -->
        <h2.version>2.4.240</h2.version>
    </properties>

    <dependencyManagement>
        <dependencies>
            <dependency>
                <groupId>io.assent</groupId>
                <artifactId>assent-bom</artifactId>
                <version>@version@</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
        </dependencies>
    </dependencyManagement>

    <dependencies>
        <dependency>
            <groupId>org.springframework.boot</groupId>
            <artifactId>spring-boot-starter-@web@</artifactId>
        </dependency>
        <dependency>
            <groupId>org.springframework.boot</groupId>
            <artifactId>spring-boot-starter-jdbc</artifactId>
        </dependency>
        <dependency>
            <groupId>com.h2database</groupId>
            <artifactId>h2</artifactId>
            <scope>runtime</scope>
        </dependency>
        <dependency>
            <groupId>io.assent</groupId>
            <artifactId>assent-participant-sdk@suffix@</artifactId>
        </dependency>
        <dependency>
            <groupId>io.assent</groupId>
            <artifactId>assent-test@suffix@</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <finalName>shop</finalName>
    </build>

    <profiles>
        <profile>
            <id>remote-repository</id>
            <activation>
                <property>
                    <name>assent.repository</name>
                </property>
            </activation>
            <repositories>
                <repository>
                    <id>assent</id>
                    <url>${assent.repository}</url>
                    <releases>
                        <checksumPolicy>fail</checksumPolicy>
                    </releases>
                </repository>
            </repositories>
        </profile>
    </profiles>
</project>
