package io.assent.benchmarks.peers;

import com.arjuna.ats.arjuna.common.ObjectStoreEnvironmentBean;
import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.internal.arjuna.objectstore.hornetq.HornetqJournalEnvironmentBean;
import com.arjuna.ats.internal.arjuna.objectstore.hornetq.HornetqObjectStoreAdaptor;
import com.arjuna.common.internal.util.propertyservice.BeanPopulator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.activemq.artemis.nativo.jlibaio.LibaioContext;

/**
 * Configures Narayana to log to the Artemis journal, which syncs many transactions to disk at once. It is the fastest
 * Narayana store that is as durable as Assent's log.
 */
final class Journal {

    private Journal() {}

    /**
     * Configures the journal. Must be called before any other use of Narayana.
     *
     * @param directory the directory for Narayana's files
     * @return the journal's I/O mode: "libaio", or "NIO" if libaio is unavailable
     */
    static String configure(Path directory) throws Exception {
        // These properties apply to all three stores. Each store has its own journal.
        ObjectStoreEnvironmentBean stores = arjPropertyManager.getObjectStoreEnvironmentBean();
        stores.setObjectStoreDir(directory.resolve("store").toString());
        stores.setObjectStoreType(HornetqObjectStoreAdaptor.class.getName());
        place(BeanPopulator.getDefaultInstance(HornetqJournalEnvironmentBean.class), directory.resolve("journal"));
        for (String name : List.of("communicationStore", "stateStore")) {
            place(BeanPopulator.getNamedInstance(HornetqJournalEnvironmentBean.class, name), directory.resolve(name));
        }
        arjPropertyManager.getCoreEnvironmentBean().setNodeIdentifier("peer");
        return LibaioContext.isLoaded() ? "libaio" : "NIO";
    }

    private static void place(HornetqJournalEnvironmentBean journal, Path directory) throws IOException {
        journal.setStoreDir(Files.createDirectories(directory).toString());
        journal.setAsyncIO(LibaioContext.isLoaded());
    }
}
