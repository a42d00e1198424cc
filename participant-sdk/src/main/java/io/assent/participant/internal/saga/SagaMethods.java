package io.assent.participant.internal.saga;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.Bytecode;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Pointcut;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;

/** The rules that all methods with a saga annotation must follow, because a violation would lose work silently. */
public final class SagaMethods {

    /** Methods with {@link Saga}. */
    public static final Pointcut SAGAS = AnnotationPointcuts.methodsWith(Saga.class);

    /** Methods with {@link SagaStep}. */
    public static final Pointcut STEPS = AnnotationPointcuts.methodsWith(SagaStep.class);

    /** Methods with {@link Compensate}. */
    public static final Pointcut COMPENSATIONS = AnnotationPointcuts.methodsWith(Compensate.class);

    /** Annotations whose advice skips the method or runs it after the call has returned. */
    private static final List<Class<? extends Annotation>> BYPASSING = List.of(Async.class, Cacheable.class);

    private SagaMethods() {}

    /** Returns whether a bean declares a step or a saga's idempotency key, and none a branch or a transaction. Creates no bean. */
    public static boolean areOnlyStepsDeclared(ListableBeanFactory beans) {
        List<Class<?>> types = Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                .<Class<?>>flatMap(bean -> Stream.ofNullable(beans.getType(bean, false)))
                .toList();
        return (isDeclared(STEPS, types) || types.stream().anyMatch(SagaMethods::declaresIdempotencyKey))
                && !isDeclared(AnnotationPointcuts.BRANCH, types)
                && !isDeclared(AnnotationPointcuts.DISTRIBUTED, types);
    }

    private static boolean declaresIdempotencyKey(Class<?> type) {
        return isDeclared(SAGAS, List.of(type))
                && StepCatalog.annotatedMethods(ClassUtils.getUserClass(type)).stream()
                        .map(method -> AnnotatedElementUtils.findMergedAnnotation(method, Saga.class))
                        .anyMatch(saga -> saga != null && !saga.idempotencyKey().isEmpty());
    }

    private static boolean isDeclared(Pointcut annotated, List<Class<?>> types) {
        return types.stream().anyMatch(type -> {
            try {
                return annotated.getClassFilter().matches(type);
            } catch (IllegalStateException | NoClassDefFoundError e) {
                return false; // The class belongs to a library with optional dependencies.
            }
        });
    }

    /**
     * Checks that the SDK's advice surrounds all of the method's work.
     *
     * @param onlySaga whether it is neither a step nor a compensation. It may then be {@link Async}, because the saga
     *     starts and ends on the executor's thread.
     */
    static void requireAdvisable(Class<?> type, Method method, boolean onlySaga) {
        if ((method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) != 0) {
            throw unusable(
                    type,
                    method,
                    "is private, static or final",
                    "Remove the modifier, so that Spring can intercept it.");
        }
        if (isAsynchronous(method.getReturnType())
                && !(onlySaga && AnnotationPointcuts.isAsyncWithFuture(type, method))) {
            throw unusable(
                    type, method, "returns before its work is done", "Wait for the result, and return the value.");
        }
        for (Class<? extends Annotation> annotation : BYPASSING) {
            if (has(type, method, annotation) && !(onlySaga && annotation == Async.class)) {
                throw unusable(
                        type,
                        method,
                        "has @" + annotation.getSimpleName() + ", so a call could succeed without its work",
                        "Move the annotation to a method that calls this one.");
            }
        }
    }

    private static boolean has(Class<?> type, Method method, Class<? extends Annotation> annotation) {
        return AnnotatedElementUtils.hasAnnotation(method, annotation)
                || AnnotatedElementUtils.hasAnnotation(type, annotation);
    }

    /** Returns whether a value of this type stands for work that may be unfinished. */
    public static boolean isAsynchronous(Class<?> type) {
        return Future.class.isAssignableFrom(type)
                || CompletionStage.class.isAssignableFrom(type)
                || Callable.class.isAssignableFrom(type)
                || Flow.Publisher.class.isAssignableFrom(type)
                || type.getName().startsWith("org.springframework.web.context.request.async.")
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
    }

    /** Rejects a result that stands for unfinished work, although its declared type does not. */
    static void requireFinished(@Nullable Object result, String subject) {
        if (result != null && isAsynchronous(result.getClass())) {
            throw new IllegalStateException(subject + " returned a " + ClassUtils.getShortName(result.getClass())
                    + " before its work was done. Wait for the result, and return the value.");
        }
    }

    /** Checks that neither the bean's class, its supertypes nor their inner classes call the method past the proxy. */
    static void rejectSelfInvocation(Class<?> type, Method method) {
        String signature = method.getName() + Type.getMethodDescriptor(method);
        Set<String> owners = new HashSet<>();
        List<Class<?>> callers = new ArrayList<>();
        for (Class<?> next = type; next != null && next != Object.class; next = next.getSuperclass()) {
            Class<?> own = next;
            owners.add(Type.getInternalName(own));
            callers.add(own);
            Arrays.stream(own.getNestHost().getNestMembers())
                    .filter(member -> member.getEnclosingClass() == own && !Modifier.isStatic(member.getModifiers()))
                    .forEach(callers::add);
        }
        Consumer<String> reject = caller -> {
            throw unusable(
                    type,
                    method,
                    "is called by " + caller + " of its own class, and such a call bypasses the annotation",
                    "Move the method or its caller to another bean.");
        };
        callers.forEach(caller -> findCalls(caller, owners, signature, reject));
        for (Class<?> contract : ClassUtils.getAllInterfacesForClassAsSet(type)) {
            findCalls(contract, Set.of(Type.getInternalName(contract)), signature, reject); // Its default methods.
        }
    }

    /** Reports each method of the type that calls or refers to the method with this signature in one of the owners. */
    private static void findCalls(Class<?> type, Set<String> owners, String signature, Consumer<String> found) {
        Bytecode.read(Type.getInternalName(type), type.getClassLoader(), (access, calling) -> {
            if ((access & Opcodes.ACC_BRIDGE) != 0 || calling.equals(signature)) {
                return null; // A bridge or an override is already behind the proxy.
            }
            // A static method has no "this". Kotlin, however, passes it to the static method of a lambda.
            if ((access & Opcodes.ACC_STATIC) != 0 && !calling.contains("$lambda")) {
                return null;
            }
            return new Bytecode.CallVisitor() {
                @Override
                public void visitMethodInsn(
                        int opcode, String owner, String name, String descriptor, boolean onInterface) {
                    if (owners.contains(owner) && signature.equals(name + descriptor)) {
                        found.accept(calling.substring(0, calling.indexOf('(')));
                    }
                }
            };
        });
    }

    static StartupRefusedException unusable(Class<?> type, Method method, String problem, String remedy) {
        return new StartupRefusedException(
                "Unable to use the saga method " + ClassUtils.getQualifiedMethodName(method, type) + ": it " + problem
                        + ".",
                remedy);
    }
}
