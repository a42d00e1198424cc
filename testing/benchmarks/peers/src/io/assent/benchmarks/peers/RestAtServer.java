package io.assent.benchmarks.peers;

import com.arjuna.ats.internal.arjuna.recovery.AtomicActionRecoveryModule;
import java.nio.file.Path;
import java.util.List;
import org.jboss.jbossts.star.service.TMApplication;

/**
 * Narayana's REST-AT coordinator. The arguments are a data directory and a loopback port. It prints the journal's I/O
 * mode when it is ready and exits when standard input is closed.
 */
public final class RestAtServer {

    private RestAtServer() {}

    public static void main(String[] arguments) throws Exception {
        String journal = Journal.configure(Path.of(arguments[0]));
        recoverOnLoopback();
        LoopbackServer.serve(new TMApplication(), Integer.parseInt(arguments[1]), journal);
        System.exit(0);
    }

    /** Enables log recovery, as in production. */
    private static void recoverOnLoopback() {
        LoopbackServer.configureRecovery()
                .setRecoveryModuleClassNames(List.of(AtomicActionRecoveryModule.class.getName()));
        System.setProperty("recovery", "true");
    }
}
