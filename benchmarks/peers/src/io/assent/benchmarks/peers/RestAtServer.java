package io.assent.benchmarks.peers;

import com.arjuna.ats.arjuna.common.RecoveryEnvironmentBean;
import com.arjuna.ats.arjuna.common.recoveryPropertyManager;
import com.arjuna.ats.internal.arjuna.recovery.AtomicActionRecoveryModule;
import io.undertow.Undertow;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import org.jboss.jbossts.star.service.TMApplication;
import org.jboss.resteasy.plugins.server.undertow.UndertowJaxrsServer;

/**
 * Narayana's REST-AT coordinator. The arguments are a data directory and a loopback port. It prints the journal's I/O
 * mode when it is ready and exits when standard input is closed.
 */
public final class RestAtServer {

    private static final String LOOPBACK = "127.0.0.1";
    private static final int THREADS = 64;

    private RestAtServer() {}

    public static void main(String[] arguments) throws Exception {
        String journal = Journal.configure(Path.of(arguments[0]));
        recoverOnLoopback();
        UndertowJaxrsServer server = new UndertowJaxrsServer();
        server.start(Undertow.builder()
                .addHttpListener(Integer.parseInt(arguments[1]), LOOPBACK)
                .setWorkerThreads(THREADS));
        server.deploy(new TMApplication(), "/");
        System.out.println(journal);
        System.in.transferTo(OutputStream.nullOutputStream());
        System.exit(0);
    }

    /** Enables log recovery, as in production. The recovery services listen on ephemeral loopback ports. */
    private static void recoverOnLoopback() {
        RecoveryEnvironmentBean recovery = recoveryPropertyManager.getRecoveryEnvironmentBean();
        recovery.setRecoveryModuleClassNames(List.of(AtomicActionRecoveryModule.class.getName()));
        recovery.setRecoveryAddress(LOOPBACK);
        recovery.setRecoveryPort(0);
        recovery.setTransactionStatusManagerAddress(LOOPBACK);
        recovery.setTransactionStatusManagerPort(0);
        System.setProperty("recovery", "true");
    }
}
