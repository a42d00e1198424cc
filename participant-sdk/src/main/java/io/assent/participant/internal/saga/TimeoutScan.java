package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.Bytecode;
import io.assent.participant.saga.Saga;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

/**
 * Finds out whether code can stop waiting for a future and continue. Unless the SDK has created that future, nothing
 * reports at run time that this has happened, and a step that succeeds late would stay beside its replacement.
 */
final class TimeoutScan {

    private static final String TIMEOUT = "java/util/concurrent/TimeoutException";
    private static final String THROWABLE = "java/lang/Throwable";
    private static final Set<String> ANY_FAILURE = Set.of("java/lang/Exception", THROWABLE);

    /** The methods that take the first of several results. */
    private static final Set<String> RACES =
            Set.of("anyOf", "invokeAny", "applyToEither", "acceptEither", "runAfterEither");

    private static final Pattern COMBINATIONS = Pattern.compile("allOf|.*(Compose|Combine|Both)(Async)?");

    /** The methods, by name and descriptor, that wait with a timeout. */
    private final Set<String> timed = new HashSet<>();

    /** The methods to which each method can pass an exception. */
    private final Map<String, Set<String>> callers = new HashMap<>();

    /** The methods after whose exception a caller can continue. */
    private final Set<String> guarded = new HashSet<>();

    private boolean continues;
    private boolean combines;

    /** The futures that code can abandon unnoticed. */
    enum Risk {
        NONE,

        /** Those of the application's own executors. */
        OWN_FUTURES,

        /** Also the SDK's, because a combination with other futures can hide them. */
        ALL_FUTURES
    }

    Risk risk() {
        if (!continues && !guardsATimeout()) {
            return Risk.NONE;
        }
        return combines ? Risk.ALL_FUTURES : Risk.OWN_FUTURES;
    }

    /** A method on the way may wrap the exception of the timeout, so a handler of any type counts. */
    private boolean guardsATimeout() {
        Set<String> failing = new HashSet<>(timed);
        Deque<String> pending = new ArrayDeque<>(timed);
        while (!pending.isEmpty()) {
            callers.getOrDefault(pending.remove(), Set.of()).stream()
                    .filter(failing::add)
                    .forEach(pending::add);
        }
        return !Collections.disjoint(failing, guarded);
    }

    /** Returns a visitor that adds the method with this name and descriptor to the result. */
    MethodVisitor newVisitor(String method) {
        return new Handlers(method);
    }

    /** A range of instructions with a handler, and the methods that it calls. */
    private record TryBlock(Label start, Label end, Label handler, String type, Set<String> calls) {}

    /** An exception handler continues if it reaches a return or the code outside it before it throws. */
    private final class Handlers extends Bytecode.CallVisitor {

        private final String method;
        private final List<TryBlock> blocks = new ArrayList<>();
        private final List<TryBlock> open = new ArrayList<>();
        private final Set<String> calls = new HashSet<>();

        /** The calls whose failure can reach a stage of a future. */
        private final Set<String> futureCalls = new HashSet<>();

        /** The targets of earlier jumps. A handler that reaches one has joined the code after its statement. */
        private final Set<Label> targets = new HashSet<>();

        private final List<TryBlock> continuing = new ArrayList<>();
        private List<TryBlock> handling = List.of();

        /** The handler whose code precedes that of the current one. */
        private List<TryBlock> enclosing = List.of();

        private boolean isSaga;
        private boolean getsWithTimeout;
        private boolean failsOnTimeout;
        private boolean recovers;

        Handlers(String method) {
            this.method = method;
        }

        @Override
        public @Nullable AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
            isSaga |= descriptor.equals(Type.getDescriptor(Saga.class));
            return null;
        }

        @Override
        public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
            if (type != null) {
                blocks.add(new TryBlock(start, end, handler, type, new HashSet<>()));
            }
        }

        @Override
        public void visitLabel(Label label) {
            open.removeIf(block -> block.end().equals(label));
            blocks.stream().filter(block -> block.start().equals(label)).forEach(open::add);
            List<TryBlock> handled = blocks.stream()
                    .filter(block -> block.handler().equals(label))
                    .toList();
            if (!handled.isEmpty()) {
                enclosing = handling;
                endHandler(true);
                handling = handled;
            } else if (targets.contains(label)) {
                endHandler(true);
            }
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == Opcodes.ATHROW || (opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN)) {
                endHandler(opcode != Opcodes.ATHROW);
            }
        }

        @Override
        public void visitJumpInsn(int opcode, Label target) {
            if (handling.isEmpty()) {
                targets.add(target);
            } else if (opcode == Opcodes.GOTO && targets.contains(target)) {
                endHandler(true);
            }
        }

        private void endHandler(boolean withoutThrowing) {
            if (withoutThrowing) {
                continuing.addAll(handling);
            }
            handling = List.of();
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (owner.startsWith("java/util/concurrent/")) {
                visitConcurrencyCall(name, descriptor);
            } else if (owner.equals(THROWABLE) && name.equals("addSuppressed")) {
                // The handler that closes a resource rethrows after the handler for a failure of close().
                continuing.removeIf(block -> block.type().equals(THROWABLE) && enclosing.contains(block));
            } else if (!owner.startsWith("java/")) {
                String callee = name + descriptor;
                calls.add(callee);
                open.forEach(block -> block.calls().add(callee));
                if (opcode == REFERENCE || LambdaScan.FUTURE.matcher(descriptor).matches()) {
                    futureCalls.add(callee);
                }
            }
        }

        private void visitConcurrencyCall(String name, String descriptor) {
            boolean hasTimeout = descriptor.contains("/TimeUnit;");
            boolean races = RACES.contains(name);
            getsWithTimeout |= hasTimeout && name.equals("get");
            failsOnTimeout |= name.equals("orTimeout");
            recovers |= name.startsWith("exceptionally") || name.startsWith("handle");
            continues |= races || name.equals("completeOnTimeout") || (hasTimeout && name.equals("invokeAll"));
            combines |= races || COMBINATIONS.matcher(name).matches();
        }

        @Override
        public void visitEnd() {
            List<String> caught = continuing.stream().map(TryBlock::type).toList();
            continues |= caught.contains(TIMEOUT)
                    || (getsWithTimeout && caught.stream().anyMatch(ANY_FAILURE::contains))
                    || (failsOnTimeout && (recovers || !caught.isEmpty()));
            continuing.forEach(block -> guarded.addAll(block.calls()));
            if (recovers) {
                guarded.addAll(futureCalls);
            }
            // An exception that leaves a saga method compensates the steps behind the future.
            if (!isSaga) {
                if (getsWithTimeout || failsOnTimeout) {
                    timed.add(method);
                }
                calls.forEach(callee -> callers.computeIfAbsent(callee, unused -> new HashSet<>())
                        .add(method));
            }
        }
    }
}
