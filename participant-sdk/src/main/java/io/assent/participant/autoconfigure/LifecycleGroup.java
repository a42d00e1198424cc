package io.assent.participant.autoconfigure;

import io.assent.participant.internal.concurrent.PhasedLifecycle;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops objects that know nothing of Spring, in one phase of the application context. */
final class LifecycleGroup<T> extends PhasedLifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(LifecycleGroup.class);

    private final List<T> members;
    private final Consumer<T> starter;
    private final Consumer<T> stopper;

    LifecycleGroup(int phase, List<T> members, Consumer<T> starter, Consumer<T> stopper) {
        super(phase);
        this.members = members;
        this.starter = starter;
        this.stopper = stopper;
    }

    @Override
    public void start() {
        super.start();
        members.forEach(starter);
    }

    /** Continues after a failure, as Spring does with separate beans. */
    @Override
    public void stop() {
        for (T member : members) {
            try {
                stopper.accept(member);
            } catch (RuntimeException e) {
                LOG.warn("Failed to stop a {}", member.getClass().getSimpleName(), e);
            }
        }
        super.stop();
    }
}
