package io.assent.benchmarks.peers;

import com.arjuna.ats.arjuna.common.RecoveryEnvironmentBean;
import com.arjuna.ats.arjuna.common.recoveryPropertyManager;
import io.undertow.Undertow;
import jakarta.ws.rs.core.Application;
import java.io.IOException;
import java.io.OutputStream;
import org.jboss.resteasy.plugins.server.undertow.UndertowJaxrsServer;

/** Runs one of Narayana's coordinators on loopback. */
final class LoopbackServer {

    private static final String LOOPBACK = "127.0.0.1";
    private static final int THREADS = 64;

    private LoopbackServer() {}

    /** Makes the recovery services listen on ephemeral loopback ports, and returns their settings. */
    static RecoveryEnvironmentBean configureRecovery() {
        RecoveryEnvironmentBean recovery = recoveryPropertyManager.getRecoveryEnvironmentBean();
        recovery.setRecoveryAddress(LOOPBACK);
        recovery.setRecoveryPort(0);
        recovery.setTransactionStatusManagerAddress(LOOPBACK);
        recovery.setTransactionStatusManagerPort(0);
        return recovery;
    }

    /** Prints the line once the application is ready, and serves it until standard input is closed. */
    static void serve(Application application, int port, String readyLine) throws IOException {
        UndertowJaxrsServer server = new UndertowJaxrsServer();
        server.start(Undertow.builder().addHttpListener(port, LOOPBACK).setWorkerThreads(THREADS));
        server.deploy(application, "/");
        System.out.println(readyLine);
        System.in.transferTo(OutputStream.nullOutputStream());
    }
}
