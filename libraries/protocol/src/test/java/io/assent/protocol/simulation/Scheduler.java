package io.assent.protocol.simulation;

import java.util.PriorityQueue;
import java.util.SplittableRandom;

/** Provides virtual time and randomness, so that the seed alone determines a run. Times are in milliseconds. */
public final class Scheduler {

    private final PriorityQueue<Task> queue = new PriorityQueue<>();
    private final SplittableRandom random;
    private long now;
    private long order;
    private long executed;
    private long fingerprint = 17;

    private record Task(long at, long order, String label, Runnable action) implements Comparable<Task> {
        @Override
        public int compareTo(Task other) {
            int byTime = Long.compare(at, other.at);
            return byTime != 0 ? byTime : Long.compare(order, other.order);
        }
    }

    public Scheduler(long seed) {
        random = new SplittableRandom(seed);
    }

    public long now() {
        return now;
    }

    /** Returns the number of executed events. */
    long executed() {
        return executed;
    }

    /** Returns a hash of all events so far and their order. */
    long fingerprint() {
        return fingerprint;
    }

    void note(long value) {
        fingerprint = fingerprint * 0x9e3779b97f4a7c15L + value;
    }

    public void after(long delay, String label, Runnable action) {
        queue.add(new Task(now + Math.max(0, delay), order++, label, action));
    }

    /** Executes the next event. Returns false if there is none. */
    public boolean step() {
        Task task = queue.poll();
        if (task == null) {
            return false;
        }
        now = task.at();
        executed++;
        note(task.at() * 31 + task.label().hashCode());
        task.action().run();
        return true;
    }

    public boolean chance(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    /** Returns a random number from 0 to {@code bound - 1}. */
    public int below(int bound) {
        return random.nextInt(bound);
    }

    /** Returns a random number from {@code low} to {@code high}, inclusive. */
    public long between(long low, long high) {
        return low >= high ? low : low + random.nextLong(high - low + 1);
    }

    int bits() {
        return random.nextInt();
    }
}
