package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.UnpropagatedWork.WatchedMethod;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** Scans the code that runs in sagas on its first call, and has {@link UnpropagatedWork} watch its tasks. */
public final class MethodWatcher {

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private final ConfigurableListableBeanFactory beans;

    /** There is one entry for each method, and for each class or lambda that is passed to {@code Sagas.run}. */
    private final Map<Object, WatchedMethod> scanned = new ConcurrentHashMap<>();

    /** Creates a watcher that follows calls of interfaces to these beans. */
    public MethodWatcher(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Watches a saga method or a controller method. */
    public WatchedMethod watch(Method method) {
        return once(
                method,
                () -> UnpropagatedWork.watch(
                        method.toString(), ClassUtils.getQualifiedMethodName(method), LambdaScan.of(method, beans)));
    }

    /**
     * Watches the work of {@code Sagas.run}. The JVM does not reveal the code of a lambda, so this scans all lambdas of
     * the methods on the stack whose class has created it.
     *
     * @param entry the name of the work's method, which has no parameters
     */
    WatchedMethod watchWork(Object work, String entry) {
        Class<?> type = ClassUtils.getUserClass(work);
        if (!type.isHidden()) {
            return once(type, () -> watch(ClassUtils.getMethod(type, entry)));
        }
        return once(type, () -> watchLambdasOnStack(type));
    }

    private WatchedMethod watchLambdasOnStack(Class<?> lambda) {
        String creator = lambda.getName().split(Pattern.quote(LambdaScan.HIDDEN), 2)[0];
        List<StackFrame> frames = STACK.walk(
                all -> all.filter(frame -> frame.getClassName().equals(creator)).toList());
        List<String> methods = frames.stream()
                .map(frame -> frame.getMethodName() + frame.getDescriptor())
                .toList();
        return UnpropagatedWork.watch(
                creator + methods,
                "Sagas.run in " + creator,
                frames.isEmpty()
                        ? LambdaScan.Findings.NONE
                        : LambdaScan.ofLambdas(frames.getFirst().getDeclaringClass(), methods, beans));
    }

    /** Not {@code computeIfAbsent}, because a scan may create beans that call other watched methods. */
    private WatchedMethod once(Object code, Supplier<WatchedMethod> scan) {
        WatchedMethod known = scanned.get(code);
        if (known != null) {
            return known;
        }
        WatchedMethod created = scan.get();
        return Objects.requireNonNullElse(scanned.putIfAbsent(code, created), created);
    }
}
