# A coordinator, from the jar of "mvn package":  docker build -t assent-coordinator .
# The sample bank:                               docker build -t assent-bank --build-arg JAR=sample-bank/target/assent-bank.jar .
FROM eclipse-temurin:25-jre AS layers
ARG JAR=coordinator/target/assent-coordinator.jar
COPY ${JAR} /assent.jar
RUN java -Djarmode=tools -jar /assent.jar extract --layers --destination /layers

FROM eclipse-temurin:25-jre
# By number, so that Kubernetes can see that it is not root.
RUN install -d -o 10001 -g 10001 /data
# What changes least comes first; each is a layer of the image.
COPY --from=layers /layers/dependencies/ /assent/
COPY --from=layers /layers/snapshot-dependencies/ /assent/
COPY --from=layers /layers/application/ /assent/
COPY deploy/jvm.options /assent/options
# Classes as the JVM has linked them in a start of its own, which halves every later one. The bank cannot start without a
# coordinator: it goes without.
RUN java @/assent/options -XX:AOTCacheOutput=/assent/assent.aot -Dspring.context.exit=onRefresh -jar /assent/assent.jar \
        --server.port=0 --assent.node.data-dir=/tmp/training || true; \
    if [ -f /assent/assent.aot ]; then echo -XX:AOTCache=/assent/assent.aot; fi >> /assent/options; rm -rf /tmp/*
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 8080 9080
# In a container nobody reaches loopback; without a secret the process refuses to start here, and says so.
ENV SERVER_ADDRESS=0.0.0.0 \
    ASSENT_NODE_DATA_DIR=/data
# No HEALTHCHECK: it would have to know port and TLS. docker-compose.yml and the Helm chart ask /actuator/health/readiness.
# With a read-only root file system it needs a /tmp of its own: docker run --read-only --tmpfs /tmp
# The log's transport still uses sun.misc.Unsafe; Java would warn of it at each start.
# TrimNativeHeapInterval releases unused native memory. It is not in jvm.options because early Java 21 updates reject it.
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=60", "-XX:TrimNativeHeapInterval=10000", "--sun-misc-unsafe-memory-access=allow", \
    "@/assent/options", "-jar", "/assent/assent.jar"]
