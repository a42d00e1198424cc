package io.assent.benchmarks.peers;

import com.arjuna.ats.arjuna.recovery.RecoveryManager;
import io.narayana.lra.coordinator.api.Coordinator;
import io.narayana.lra.coordinator.api.CoordinatorContainerFilter;
import io.narayana.lra.coordinator.internal.Implementations;
import jakarta.ws.rs.core.Application;
import java.nio.file.Path;
import java.util.Set;

/**
 * Narayana's LRA coordinator. The arguments are a data directory and a loopback port. It prints the journal's I/O mode
 * when it is ready and exits when standard input is closed.
 */
public final class LraServer extends Application {

    @Override
    public Set<Class<?>> getClasses() {
        return Set.of(Coordinator.class, CoordinatorContainerFilter.class);
    }

    public static void main(String[] arguments) throws Exception {
        String journal = Journal.configure(Path.of(arguments[0]));
        startRecovery();
        LoopbackServer.serve(new LraServer(), Integer.parseInt(arguments[1]), journal);
        System.exit(0);
    }

    /** Starts log recovery, as in production. */
    private static void startRecovery() {
        LoopbackServer.configureRecovery();
        Implementations.install();
        RecoveryManager.manager();
    }
}
