package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.report.Profile;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Breaks down CPU time at 64 callers by thread and, using flight recordings, by layer. */
public final class ProfileStage implements Stage {

    private static final int CALLERS = 64;
    private static final int ROWS = 16;

    @Override
    public void run(BenchmarkFixture fixture, Report report) throws IOException {
        report.progress("profile");
        CoordinatorNode leader = fixture.cluster().leader();
        List<CoordinatorNode> followers = fixture.cluster().nodes().stream()
                .filter(node -> node != leader)
                .toList();
        try (ClosedLoop loop = new ClosedLoop(fixture.transactions(), CALLERS, ClosedLoop.Observer.NONE)) {
            loop.runFor(fixture.settings().ramp());
            report.section("Where the time goes: threads", threads(loop, fixture, leader, followers));
            for (CoordinatorNode node : fixture.cluster().nodes()) {
                record(node, fixture.directory());
            }
            loop.runFor(fixture.settings().window());
            fixture.cluster().nodes().forEach(node -> Java.jcmd(node.pid(), "JFR.stop", "name=assent"));
        }
        Profile ofLeader = Profile.read(recording(leader, fixture.directory()));
        report.section(
                "Where the time goes: the leader by layer",
                ofLeader.samples() + ".",
                ofLeader.layers(),
                ofLeader.methods(ROWS));
        if (!followers.isEmpty()) {
            Profile ofFollower = Profile.read(recording(followers.get(0), fixture.directory()));
            report.section("Where the time goes: a follower by layer", ofFollower.samples() + ".", ofFollower.layers());
        }
    }

    private static Path recording(CoordinatorNode node, Path directory) {
        return directory.resolve(node.id() + ".jfr");
    }

    private static void record(CoordinatorNode node, Path directory) {
        Java.jcmd(
                node.pid(),
                "JFR.start",
                "name=assent",
                "settings=profile",
                "filename=" + recording(node, directory).toAbsolutePath(),
                "jdk.CPUTimeSample#enabled=true");
    }

    private static Table threads(
            ClosedLoop loop, BenchmarkFixture fixture, CoordinatorNode leader, List<CoordinatorNode> followers) {
        Map<String, Double> leaderBefore = millis(List.of(leader));
        Map<String, Double> followersBefore = millis(followers);
        Measured measured = loop.window(fixture.settings().window(), Probe.NONE);
        Map<String, Double> ofLeader = grown(leaderBefore, millis(List.of(leader)));
        Map<String, Double> ofFollowers = grown(followersBefore, millis(followers));
        Table table = new Table("threads", "leader, core-us/tx", "followers together, core-us/tx");
        Map<String, Double> all = new TreeMap<>(ofLeader);
        ofFollowers.forEach((name, millis) -> all.merge(name, millis, Double::sum));
        all.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(ROWS)
                .map(Map.Entry::getKey)
                .forEach(name -> table.row(
                        name,
                        1e3 * measured.perTransaction(ofLeader.getOrDefault(name, 0.0)),
                        1e3 * measured.perTransaction(ofFollowers.getOrDefault(name, 0.0))));
        return table;
    }

    private static Map<String, Double> grown(Map<String, Double> before, Map<String, Double> after) {
        Map<String, Double> grown = new TreeMap<>();
        after.forEach((name, millis) -> grown.put(name, millis - before.getOrDefault(name, 0.0)));
        return grown;
    }

    /** Sums CPU time over threads whose names differ only in numbers, nodes or addresses. */
    private static Map<String, Double> millis(List<CoordinatorNode> nodes) {
        Map<String, Double> byKind = new TreeMap<>();
        nodes.forEach(node -> Java.threadMillis(node.pid())
                .forEach((name, millis) -> byKind.merge(kindOf(name), millis, Double::sum)));
        return byKind;
    }

    static String kindOf(String thread) {
        return thread.replaceAll("\\bn[0-9]+\\b", "n")
                .replaceAll("[0-9A-F]{12}", "")
                .replaceAll("[#-]*[0-9]+", "")
                .replaceAll("@group-?", "");
    }
}
