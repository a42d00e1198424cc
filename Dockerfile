# Builds an image from the sources. It needs no JDK or Maven on the host.
# The coordinator:  docker build -t assent-coordinator .
# The sample bank:  docker build -t assent-bank --build-arg JAR=sample-bank/target/assent-bank.jar .
# The resolver:     docker build -t assent-resolver --build-arg JAR=resolver/target/assent-resolver.jar .

# The wrapper would download this version of Maven.
FROM maven:3.10.3-eclipse-temurin-25-noble AS build
WORKDIR /src
COPY . .
# This step builds every jar and precedes the argument, so that the three images share it.
RUN mvn -B -ntp -pl coordinator,cli,resolver,sample-bank -am -Dmaven.test.skip -Dmaven.source.skip package
ARG JAR=coordinator/target/assent-coordinator.jar
RUN java -Djarmode=tools -jar "$JAR" extract --layers --application-filename assent.jar --destination /layers

FROM eclipse-temurin:25.0.4.1_1-jre-noble
# The user is numeric, so that Kubernetes can verify that it is not root.
RUN mkdir /data && chown 10001:10001 /data
# The layers that change least often come first.
COPY --from=build /layers/dependencies/ /assent/
COPY --from=build /layers/snapshot-dependencies/ /assent/
COPY --from=build /layers/application/ /assent/
COPY deploy/jvm.options /assent/options
# A training run creates an ahead-of-time class cache, which halves the startup time. Only the coordinator has
# a training run and gets a cache.
# With AOTAdapterCaching, the cache would hold machine code that crashes on a processor with fewer features.
RUN if java @/assent/options -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:AOTCacheOutput=/assent/assent.aot \
        -cp /assent/assent.jar io.assent.coordinator.TrainingRun; \
    then echo -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:AOTCache=/assent/assent.aot >> /assent/options; \
    else rm -f /assent/assent.aot*; fi; rm -rf /tmp/*
# The command-line tool.
COPY --from=build /src/cli/assent /src/cli/target/assent.jar /opt/assent-cli/
# Copied files keep their permissions from the clone, which may exclude other users.
RUN chmod a+r /assent/options && chmod -R a+rx /opt/assent-cli && ln -s /opt/assent-cli/assent /usr/local/bin/assent
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 8080 9080
# A container's loopback interface is unreachable from outside. On this address, the process requires a secret.
# A coordinator also requires TLS, or ASSENT_RAFT_OPEN=true on a private network.
ENV SERVER_ADDRESS=0.0.0.0 \
    ASSENT_NODE_DATA_DIR=/data
# There is no HEALTHCHECK, because the port and TLS are configurable. Compose and Helm probe /actuator/health/readiness.
# With a read-only root file system, mount a writable /tmp: docker run --read-only --tmpfs /tmp
# TrimNativeHeapInterval releases unused native memory.
# The heap gets 40% of the memory. The rest is for the JVM itself and for the store, which takes up to about 200 MB.
# The node unpacks the native library of RocksDB into /data, or into /tmp if /data is mounted with noexec.
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=40", "-XX:TrimNativeHeapInterval=10000", \
    "@/assent/options", "-jar", "/assent/assent.jar"]
