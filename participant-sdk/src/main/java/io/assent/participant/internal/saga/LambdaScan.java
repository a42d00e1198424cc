package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.Bytecode;
import io.assent.participant.saga.Saga;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.RecursiveAction;
import java.util.concurrent.RecursiveTask;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/**
 * Finds the lambdas that a method can pass to another thread and wait for. Method references and new instances of task
 * classes count as lambdas. It follows calls into the classes that share the first two segments of the method's package,
 * and from their interfaces to the beans that implement them. It omits a lambda whose future is discarded, unless the
 * method waits without a future. Each method that it reads also goes to a {@link TimeoutScan}.
 */
final class LambdaScan {

    /** The number of methods that are read, nearest first. */
    private static final int MAX_METHODS = 500;

    /** The calls that wait for another thread and rethrow its exception. */
    private static final Pattern WAITS =
            Pattern.compile("java/.*((Future|Task|Action)\\.(get|join)|Scope\\.join|(Pool|Task|Action)\\.invoke"
                    + "|\\.(invokeAll|invokeAny|parallel|parallelStream))|reactor/.*\\.block\\w*");

    /** The calls that can wait for a task without its future. */
    private static final Pattern WAITS_FOR_ANY =
            Pattern.compile("java/.*(Latch\\.await|/Thread\\.join|ExecutorService\\.(close|awaitTermination))");

    /** The calls that start a task and return nothing. */
    private static final Pattern FORGETS = Pattern.compile(".*Executor\\w*\\.execute|java/lang/Thread\\.start");

    /** The descriptors of methods that return the handle of a task. */
    static final Pattern FUTURE = Pattern.compile(".*(Future|CompletionStage|Disposable|/Thread);");

    /** The types that executors run, with the signature of the method that they call. */
    private static final Map<Class<?>, String> TASKS = Map.of(
            Runnable.class, "run()V",
            Callable.class, "call()Ljava/lang/Object;",
            Supplier.class, "get()Ljava/lang/Object;",
            RecursiveAction.class, "compute()V",
            RecursiveTask.class, "compute()Ljava/lang/Object;");

    private static final Set<String> TASK_METHODS =
            TASKS.values().stream().map(LambdaScan::nameOf).collect(Collectors.toUnmodifiableSet());

    /** The JVM names the hidden class of a lambda after the class that creates it, with this suffix and an address. */
    static final String HIDDEN = "$$Lambda";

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

    /**
     * A lambda as a stack trace shows it.
     *
     * @param type the name of its class, without an address
     * @param target the method that a hidden class calls, or the method of a task class
     */
    record Lambda(String type, String target) {

        /** Returns the lambda that this frame may belong to. */
        static @Nullable Lambda at(StackFrame frame, StackFrame callee) {
            String type = frame.getClassName();
            int suffix = type.indexOf(HIDDEN);
            if (suffix > 0) {
                return new Lambda(type.substring(0, suffix) + HIDDEN, callee.getMethodName());
            }
            return TASK_METHODS.contains(frame.getMethodName()) ? new Lambda(type, frame.getMethodName()) : null;
        }
    }

    /**
     * The place that creates a lambda.
     *
     * @param type the name of the creating class
     * @param method the name of the creating method
     * @param own whether that is a saga method or one of its lambdas, so that no other code creates it
     */
    record Origin(String type, String method, boolean own) {}

    /**
     * The result of a scan.
     *
     * @param lambdas empty if neither the method nor its caller waits for another thread
     */
    record Findings(Map<Lambda, Origin> lambdas, TimeoutScan.Risk risk) {

        static final Findings NONE = new Findings(Map.of(), TimeoutScan.Risk.NONE);
    }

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
        return scan.finish();
    }

    /** Scans the lambdas of the methods with these names and descriptors, but not the methods themselves. */
    static Findings ofLambdas(Class<?> type, List<String> methods, ConfigurableListableBeanFactory beans) {
        LambdaScan scan = new LambdaScan(type, beans);
        MethodVisitor references = new Bytecode.CallVisitor() {
            @Override
            public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
                if (opcode == REFERENCE) {
                    scan.follow(owner, name + descriptor, false);
                }
            }
        };
        methods.forEach(method -> read(new Code(type, method, false), references));
        return scan.finish();
    }

    private Findings finish() {
        while (!pending.isEmpty()) {
            Code code = pending.remove();
            read(code, new Statements(code));
            read(code, timeouts.newVisitor(code.signature()));
            while (waitsForAny && !discarded.isEmpty()) {
                discarded.remove().run();
            }
        }
        return new Findings(waits || waitsForAny ? Map.copyOf(lambdas) : Map.of(), timeouts.risk());
    }

    private void enqueue(Code code) {
        if (seen.size() < MAX_METHODS && seen.add(code)) {
            pending.add(code);
        }
    }

    private static void read(Code code, MethodVisitor visitor) {
        Bytecode.read(
                Type.getInternalName(code.type()),
                code.type().getClassLoader(),
                (access, signature) -> signature.equals(code.signature()) ? visitor : null);
    }

    private static String nameOf(String signature) {
        return signature.substring(0, signature.indexOf('('));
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
            String call = libraryTypeOf(owner) + "." + name;
            waitsForAny |= WAITS_FOR_ANY.matcher(call).matches();
            waits |= WAITS.matcher(call).matches();
            if (opcode == REFERENCE) {
                references.add(() -> addLambda(owner, name, descriptor));
                return;
            }
            if (name.equals("<init>") && isOfApplication(owner)) {
                references.add(() -> load(owner).ifPresent(this::addTask));
            }
            follow(owner, name + descriptor, false);
            nullCheck = name.equals("requireNonNull");
            futureOnStack = FUTURE.matcher(descriptor).matches();
            if (descriptor.endsWith(")V") && !name.equals("<init>")) {
                endStatement(!FORGETS.matcher(call).matches());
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
            boolean own = code.own() && name.startsWith("lambda$");
            lambdas.putIfAbsent(new Lambda(code.type().getName() + HIDDEN, name), origin(own));
            follow(owner, name + descriptor, own);
        }

        private void addTask(Class<?> type) {
            boolean own = code.own() && type.isAnonymousClass();
            boolean isConstructor = code.signature().startsWith("<init>");
            TASKS.forEach((task, signature) -> {
                // A constructor also calls that of its superclass, whose other subclasses are unrelated.
                if (task.isAssignableFrom(type) && !(isConstructor && type.isAssignableFrom(code.type()))) {
                    lambdas.putIfAbsent(new Lambda(type.getName(), nameOf(signature)), origin(own));
                    enqueue(new Code(type, signature, own));
                }
            });
        }

        private Origin origin(boolean own) {
            return new Origin(code.type().getName(), nameOf(code.signature()), own);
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

    private Optional<Class<?>> load(String type) {
        try {
            return Optional.of(ClassUtils.forName(type.replace('/', '.'), root.getClassLoader()));
        } catch (ClassNotFoundException | LinkageError e) {
            return Optional.empty(); // The call is in code that this application never runs.
        }
    }

    /** Returns the superclass from which a class of the application inherits library methods, or else the type itself. */
    private String libraryTypeOf(String owner) {
        Class<?> type = isOfApplication(owner) ? load(owner).orElse(null) : null;
        while (type != null && isOfApplication(Type.getInternalName(type))) {
            type = type.getSuperclass();
        }
        return type == null || type == Object.class ? owner : Type.getInternalName(type);
    }

    /** Returns the classes that may declare a method which is called on this type. */
    private List<Class<?>> receivers(String owner) {
        List<Class<?>> types = new ArrayList<>();
        load(owner).ifPresent(types::add);
        if (types.isEmpty()) {
            return types;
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
