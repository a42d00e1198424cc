package io.assent.test;

import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import java.util.Objects;
import java.util.Optional;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Decorates a participant's resource, so that its branches fail or wait at the points that a test has armed. */
final class BranchFaults implements BeanPostProcessor {

    private final AssentTestKit kit;

    BranchFaults(AssentTestKit kit) {
        this.kit = kit;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof BranchResource resource ? decorate(resource) : bean;
    }

    private Object decorate(BranchResource resource) {
        return proxy(resource, call -> switch (call.getMethod().getName()) {
            // A one-phase commit has no prepare, so the points would depend on the number of participants.
            case "onePhase" -> false;
            case "branch" -> proxy(Objects.requireNonNull(call.proceed()), new OneBranch(resource.participant()));
            default -> call.proceed();
        });
    }

    private static Object proxy(Object target, MethodInterceptor interceptor) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.addAdvice(interceptor);
        return factory.getProxy(target.getClass().getClassLoader());
    }

    /** Intercepts the calls of one {@link ResourceBranch}, which reports failures through its return values. */
    private final class OneBranch implements MethodInterceptor {

        private final String participant;
        private boolean prepareFailed;

        OneBranch(String participant) {
            this.participant = participant;
        }

        @Override
        public @Nullable Object invoke(MethodInvocation call) throws Throwable {
            return switch (call.getMethod().getName()) {
                case "begin" ->
                    opens(call) && failsAt(Point.BEFORE_WORK) ? Optional.of(Obstacle.FAILED) : call.proceed();
                case "prepare" -> {
                    prepareFailed = failsAt(Point.BEFORE_PREPARE);
                    yield prepareFailed ? PrepareResult.FAILED : call.proceed();
                }
                case "objection" ->
                    prepareFailed ? Optional.of(Faults.message(participant, Point.BEFORE_PREPARE)) : call.proceed();
                case "commitPrepared" -> failsAt(Point.BEFORE_COMMIT) ? false : call.proceed();
                default -> call.proceed();
            };
        }

        private static boolean opens(MethodInvocation call) {
            return call.getArguments()[0] instanceof ResourceBranch.Opening opening && opening.open();
        }

        private boolean failsAt(Point point) {
            return kit.failsAt(participant, point);
        }
    }
}
