package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.Bytecode;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;

/**
 * Checks at startup that the SDK's advice surrounds all the work of a saga, step or compensation method. A step that
 * ran without it, for example, would commit without joining the saga, and nothing would compensate it.
 */
final class InterceptionChecks {

    /** Annotations whose advice skips the method or runs it after the call has returned. */
    private static final List<Class<? extends Annotation>> BYPASSING = List.of(Async.class, Cacheable.class);

    private InterceptionChecks() {}

    /**
     * Checks that Spring can intercept the method, and that its work is done when it returns.
     *
     * @param onlySaga whether the method is a saga method that is neither a step nor a compensation. Such a method may
     *     be {@link Async}, because its saga then starts and ends on the executor's thread.
     */
    static void requireAdvisable(BeanMethod source, boolean onlySaga) {
        Method method = source.method();
        if ((method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) != 0) {
            throw source.unusable(
                    "is private, static or final", "Remove the modifier, so that Spring can intercept it.");
        }
        if (SagaMethods.isAsynchronous(method.getReturnType())) {
            boolean sagaAwaitsFuture = onlySaga && AnnotationPointcuts.isAsyncWithFuture(source.type(), method);
            if (!sagaAwaitsFuture) {
                throw source.unusable("returns before its work is done", "Wait for the result, and return the value.");
            }
        }
        for (Class<? extends Annotation> annotation : BYPASSING) {
            boolean allowed = onlySaga && annotation == Async.class;
            if (isOnMethodOrClass(source, annotation) && !allowed) {
                throw source.unusable(
                        "has @" + annotation.getSimpleName() + ", so a call could succeed without its work",
                        "Move the annotation to a method that calls this one.");
            }
        }
    }

    private static boolean isOnMethodOrClass(BeanMethod source, Class<? extends Annotation> annotation) {
        return AnnotatedElementUtils.hasAnnotation(source.method(), annotation)
                || AnnotatedElementUtils.hasAnnotation(source.type(), annotation);
    }

    /**
     * Checks that the bean does not call the method on itself, which would bypass its proxy. The check reads the
     * bytecode of the bean's class, its superclasses, their inner classes, and the default methods of its interfaces.
     */
    static void rejectSelfInvocation(BeanMethod source) {
        String signature = source.method().getName() + Type.getMethodDescriptor(source.method());
        Set<String> owners = new HashSet<>();
        List<Class<?>> callingClasses = new ArrayList<>();
        for (Class<?> type = source.type(); type != null && type != Object.class; type = type.getSuperclass()) {
            owners.add(Type.getInternalName(type));
            callingClasses.add(type);
            callingClasses.addAll(innerClassesOf(type));
        }
        Consumer<String> reject = caller -> {
            throw source.unusable(
                    "is called by " + caller + " of its own class, and such a call bypasses the annotation",
                    "Move the method or its caller to another bean.");
        };
        callingClasses.forEach(caller -> findCalls(caller, owners, signature, reject));
        for (Class<?> contract : ClassUtils.getAllInterfacesForClassAsSet(source.type())) {
            findCalls(contract, Set.of(Type.getInternalName(contract)), signature, reject);
        }
    }

    private static List<Class<?>> innerClassesOf(Class<?> type) {
        return Arrays.stream(type.getNestHost().getNestMembers())
                .filter(member -> member.getEnclosingClass() == type && !Modifier.isStatic(member.getModifiers()))
                .toList();
    }

    /**
     * Reports each method of the type that calls the target method, or has a method reference to it.
     *
     * @param owners the JVM's internal names of the types through which a call counts
     * @param signature the name and descriptor of the target method
     * @param found receives the name of each such method
     */
    private static void findCalls(Class<?> type, Set<String> owners, String signature, Consumer<String> found) {
        Bytecode.read(Type.getInternalName(type), type.getClassLoader(), (access, callingMethod) -> {
            // Null skips the method. A bridge or an override only forwards a call that has already passed the proxy.
            if ((access & Opcodes.ACC_BRIDGE) != 0 || callingMethod.equals(signature)) {
                return null;
            }
            // A static method has no "this" to call. The exception is a Kotlin lambda, whose static method receives
            // "this" as an argument.
            if ((access & Opcodes.ACC_STATIC) != 0 && !callingMethod.contains("$lambda")) {
                return null;
            }
            return new Bytecode.CallVisitor() {
                @Override
                public void visitMethodInsn(
                        int opcode, String owner, String name, String descriptor, boolean onInterface) {
                    if (owners.contains(owner) && signature.equals(name + descriptor)) {
                        found.accept(callingMethod.substring(0, callingMethod.indexOf('(')));
                    }
                }
            };
        });
    }
}
