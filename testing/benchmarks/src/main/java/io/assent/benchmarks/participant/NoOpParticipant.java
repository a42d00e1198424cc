package io.assent.benchmarks.participant;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.catalina.Context;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.startup.Tomcat;

/**
 * A process that simulates any number of participants. Every path is an endpoint. It prints its port
 * and exits when standard input is closed, so it cannot outlive its parent.
 */
public final class NoOpParticipant {

    private NoOpParticipant() {}

    /** Starts the server on an ephemeral loopback port. */
    public static void main(String[] arguments) throws LifecycleException, IOException {
        Tomcat tomcat = new Tomcat();
        tomcat.setBaseDir(temporaryDirectory().toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        tomcat.getConnector().setProperty("maxKeepAliveRequests", "-1");
        tomcat.getConnector().setProperty("keepAliveTimeout", "-1");
        Context context = tomcat.addContext("", null);
        Tomcat.addServlet(context, "participants", new NoOpServlet()).addMapping("/*");
        tomcat.start();
        System.out.println(tomcat.getConnector().getLocalPort());
        System.in.transferTo(OutputStream.nullOutputStream());
        tomcat.stop();
        tomcat.destroy();
        System.exit(0);
    }

    private static Path temporaryDirectory() throws IOException {
        Path directory = Files.createTempDirectory("assent-participant");
        directory.toFile().deleteOnExit();
        return directory;
    }
}
