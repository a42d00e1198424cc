package io.assent.benchmarks.peers;

import com.arjuna.ats.arjuna.common.RecoveryEnvironmentBean;
import com.arjuna.ats.arjuna.common.recoveryPropertyManager;
import com.arjuna.ats.arjuna.recovery.RecoveryManager;
import io.narayana.lra.coordinator.api.Coordinator;
import io.narayana.lra.coordinator.api.CoordinatorContainerFilter;
import io.narayana.lra.coordinator.internal.Implementations;
import io.undertow.Undertow;
import jakarta.ws.rs.core.Application;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Set;
import org.jboss.resteasy.plugins.server.undertow.UndertowJaxrsServer;

/**
 * Narayana's LRA coordinator. The arguments are a data directory and a loopback port. It prints the journal's I/O mode
 * when it is ready and exits when standard input is closed.
 */
public final class LraServer extends Application {

    private static final String LOOPBACK = "127.0.0.1";
    private static final int THREADS = 64;

    @Override
    public Set<Class<?>> getClasses() {
        return Set.of(Coordinator.class, CoordinatorContainerFilter.class);
    }

    public static void main(String[] arguments) throws Exception {
        String journal = Journal.configure(Path.of(arguments[0]));
        startRecovery();
        UndertowJaxrsServer server = new UndertowJaxrsServer();
        server.start(Undertow.builder()
                .addHttpListener(Integer.parseInt(arguments[1]), LOOPBACK)
                .setWorkerThreads(THREADS));
        server.deploy(new LraServer(), "/");
        System.out.println(journal);
        System.in.transferTo(OutputStream.nullOutputStream());
        System.exit(0);
    }

    /** Starts log recovery, as in production. The recovery services listen on ephemeral loopback ports. */
    private static void startRecovery() {
        RecoveryEnvironmentBean recovery = recoveryPropertyManager.getRecoveryEnvironmentBean();
        recovery.setRecoveryAddress(LOOPBACK);
        recovery.setRecoveryPort(0);
        recovery.setTransactionStatusManagerAddress(LOOPBACK);
        recovery.setTransactionStatusManagerPort(0);
        Implementations.install();
        RecoveryManager.manager();
    }
}
