package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.Bytecode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;

/**
 * Finds out whether code can stop waiting for a future and continue. Unless the SDK has created that future, nothing
 * reports at run time that this has happened, and a step that succeeds late would stay beside its replacement.
 */
final class TimeoutScan {

    private static final String TIMEOUT = "java/util/concurrent/TimeoutException";
    private static final Set<String> ANY_FAILURE = Set.of("java/lang/Exception", "java/lang/Throwable");

    /** The methods that take the first of several results. */
    private static final Set<String> RACES =
            Set.of("anyOf", "invokeAny", "applyToEither", "acceptEither", "runAfterEither");

    private static final Pattern COMBINATIONS = Pattern.compile("allOf|.*(Compose|Combine|Both)(Async)?");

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
        if (!continues) {
            return Risk.NONE;
        }
        return combines ? Risk.ALL_FUTURES : Risk.OWN_FUTURES;
    }

    /** Returns a visitor that adds one method to the result. */
    MethodVisitor newVisitor() {
        return new Handlers();
    }

    /** An exception handler continues if it reaches a return or the code outside it before it throws. */
    private final class Handlers extends Bytecode.CallVisitor {

        private final Map<Label, Set<String>> handlers = new HashMap<>();

        /** The targets of earlier jumps. A handler that reaches one has joined the code after its statement. */
        private final Set<Label> targets = new HashSet<>();

        private final Set<String> caught = new HashSet<>();
        private Set<String> handling = Set.of();
        private boolean getsWithTimeout;
        private boolean failsOnTimeout;
        private boolean recovers;

        @Override
        public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
            if (type != null) {
                handlers.computeIfAbsent(handler, unused -> new HashSet<>()).add(type);
            }
        }

        @Override
        public void visitLabel(Label label) {
            Set<String> types = handlers.get(label);
            if (types != null) {
                endHandler(true);
                handling = types;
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

        private void endHandler(boolean continuing) {
            if (continuing) {
                caught.addAll(handling);
            }
            handling = Set.of();
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (!owner.startsWith("java/util/concurrent/")) {
                return;
            }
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
            continues |= caught.contains(TIMEOUT)
                    || (getsWithTimeout && caught.stream().anyMatch(ANY_FAILURE::contains))
                    || (failsOnTimeout && (recovers || !caught.isEmpty()));
        }
    }
}
