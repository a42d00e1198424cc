package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.Bytecode;
import io.assent.participant.saga.Saga;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/**
 * Finds the lambdas and method references that a method can pass to another thread and wait for. It follows calls into
 * the classes that share the first two segments of the method's package, and from their interfaces to the beans that
 * implement them. It omits a lambda whose future is discarded, unless the method waits without a future.
 */
final class LambdaScan {

    /** The number of methods that are read, nearest first. */
    private static final int MAX_METHODS = 500;

    /** The calls that wait for another thread and rethrow its exception. */
    private static final Pattern WAITS = Pattern.compile(
            "java/.*(Future\\.(get|join)|Scope\\.join|\\.(invokeAll|invokeAny|parallel|parallelStream))|reactor/.*\\.block\\w*");

    /** The calls that can wait for a task without its future. */
    private static final Pattern WAITS_FOR_ANY =
            Pattern.compile("java/.*(Latch\\.await|/Thread\\.join|ExecutorService\\.(close|awaitTermination))");

    /** The calls that start a task and return nothing. */
    private static final Pattern FORGETS = Pattern.compile(".*Executor\\w*\\.execute|java/lang/Thread\\.start");

    /** The descriptors of methods that return the handle of a task. */
    private static final Pattern FUTURE = Pattern.compile(".*(Future|CompletionStage|Disposable|/Thread);");

    private final Class<?> root;
    private final String application;
    private final ConfigurableListableBeanFactory beans;
    private final Deque<Code> pending = new ArrayDeque<>();
    private final Set<Code> seen = new HashSet<>();
    private final Map<Lambda, Origin> lambdas = new HashMap<>();
    private final Deque<Runnable> discarded = new ArrayDeque<>();
    private final TimeoutScan timeouts = new TimeoutScan();
    private boolean waits;
    private boolean waitsForAny;

    /** A lambda or method reference as a stack trace shows it: the class that creates it, and the method that it calls. */
    record Lambda(String type, String target) {}

    /**
     * The place that creates a lambda.
     *
     * @param method the name of the creating method
     * @param own whether that is a saga method or one of its lambdas, so that no other code creates it
     */
    record Origin(String method, boolean own) {}

    /**
     * The result of a scan.
     *
     * @param lambdas empty if neither the method nor its caller waits for another thread
     */
    record Findings(Map<Lambda, Origin> lambdas, TimeoutScan.Risk risk) {}

    private record Code(Class<?> type, String signature, boolean own) {}

    private LambdaScan(Class<?> root, ConfigurableListableBeanFactory beans) {
        this.root = root;
        this.application = Type.getInternalName(root).replaceFirst("^((?:[^/]+/){0,2}).*", "$1");
        this.beans = beans;
    }

    static Findings of(Method method, ConfigurableListableBeanFactory beans) {
        LambdaScan scan = new LambdaScan(method.getDeclaringClass(), beans);
        boolean isSaga = AnnotatedElementUtils.hasAnnotation(method, Saga.class);
        scan.waitsForAny = SagaMethods.isAsynchronous(method.getReturnType());
        scan.enqueue(new Code(scan.root, method.getName() + Type.getMethodDescriptor(method), isSaga));
        while (!scan.pending.isEmpty()) {
            scan.read(scan.pending.remove());
            while (scan.waitsForAny && !scan.discarded.isEmpty()) {
                scan.discarded.remove().run();
            }
        }
        return new Findings(scan.waits || scan.waitsForAny ? Map.copyOf(scan.lambdas) : Map.of(), scan.timeouts.risk());
    }

    private void enqueue(Code code) {
        if (seen.size() < MAX_METHODS && seen.add(code)) {
            pending.add(code);
        }
    }

    private void read(Code code) {
        for (MethodVisitor visitor : List.of(new Statements(code), timeouts.newVisitor())) {
            Bytecode.read(
                    Type.getInternalName(code.type()),
                    code.type().getClassLoader(),
                    (access, signature) -> signature.equals(code.signature()) ? visitor : null);
        }
    }

    /** Reads one method. It keeps the lambdas of a statement unless the statement ignores their outcome. */
    private final class Statements extends Bytecode.CallVisitor {

        private final Code code;
        private final List<Runnable> references = new ArrayList<>();
        private boolean futureOnStack;

        /** Whether the last call was the check that the compiler puts before a method reference. */
        private boolean nullCheck;

        Statements(Code code) {
            this.code = code;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            waitsForAny |= WAITS_FOR_ANY.matcher(owner + "." + name).matches();
            waits |= WAITS.matcher(owner + "." + name).matches();
            if (opcode == REFERENCE) {
                references.add(() -> addLambda(owner, name, descriptor));
                return;
            }
            follow(owner, name + descriptor, false);
            nullCheck = name.equals("requireNonNull");
            futureOnStack = FUTURE.matcher(descriptor).matches();
            if (descriptor.endsWith(")V") && !name.equals("<init>")) {
                endStatement(!FORGETS.matcher(owner + "." + name).matches());
            }
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == Opcodes.POP && (futureOnStack || !nullCheck)) {
                endStatement(!futureOnStack);
            }
            futureOnStack = false;
        }

        @Override
        public void visitVarInsn(int opcode, int variable) {
            if (opcode >= Opcodes.ISTORE) {
                endStatement(true);
            }
        }

        @Override
        public void visitEnd() {
            endStatement(true);
        }

        private void endStatement(boolean keep) {
            references.forEach(keep ? Runnable::run : discarded::add);
            references.clear();
        }

        private void addLambda(String owner, String name, String descriptor) {
            String method = code.signature().substring(0, code.signature().indexOf('('));
            boolean own = code.own() && name.startsWith("lambda$");
            lambdas.putIfAbsent(new Lambda(code.type().getName(), name), new Origin(method, own));
            follow(owner, name + descriptor, own);
        }
    }

    private void follow(String owner, String signature, boolean own) {
        if (isOfApplication(owner)) {
            receivers(owner).forEach(type -> enqueue(new Code(type, signature, own)));
        }
    }

    private boolean isOfApplication(String type) {
        return application.isEmpty() ? !type.contains("/") : type.startsWith(application);
    }

    /** Returns the classes that may declare a method which is called on this type. */
    private List<Class<?>> receivers(String owner) {
        List<Class<?>> types = new ArrayList<>();
        try {
            types.add(ClassUtils.forName(owner.replace('/', '.'), root.getClassLoader()));
        } catch (ClassNotFoundException | LinkageError e) {
            return List.of(); // The call is in code that this application never runs.
        }
        Stream.of(beans.getBeanNamesForType(types.getFirst(), true, false))
                .map(bean -> AutoProxyUtils.determineTargetClass(beans, bean))
                .filter(Objects::nonNull)
                .forEach(types::add);
        return types.stream()
                .flatMap(type -> Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass))
                .filter(type -> isOfApplication(Type.getInternalName(type)))
                .toList();
    }
}
