package io.assent.coordinator;

import io.assent.coordinator.training.TrainingCluster;
import io.assent.coordinator.training.TrainingParticipant;
import io.assent.coordinator.training.TrainingWorkload;
import java.io.IOException;
import java.net.http.HttpClient;
import java.util.List;

/**
 * The training run for the JVM's ahead-of-time cache, which {@code deploy/unpack} and the image build execute. Starts
 * a temporary cluster, runs transactions of every protocol through each node, transfers leadership, adds a group, and
 * exits. The cache then holds the classes that a node needs to become ready, to take over a group and to serve its
 * first requests.
 */
public final class TrainingRun {

    private TrainingRun() {}

    /** Runs the training, and throws an exception if a request fails. */
    public static void main(String[] args) throws IOException, InterruptedException {
        try (TrainingParticipant participant = new TrainingParticipant();
                TrainingCluster cluster = new TrainingCluster();
                HttpClient client = HttpClient.newHttpClient()) {
            cluster.start(CoordinatorApplication::start);
            List<TrainingWorkload> runs = cluster.urls().stream()
                    .map(node -> new TrainingWorkload(client, node, participant.endpoint()))
                    .toList();
            for (TrainingWorkload run : runs) {
                run.runTransactions();
            }
            runs.getFirst().transferLeadership();
            runs.getFirst().addGroup();
        }
    }
}
