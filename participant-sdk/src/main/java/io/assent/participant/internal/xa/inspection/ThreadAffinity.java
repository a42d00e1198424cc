package io.assent.participant.internal.xa.inspection;

import io.assent.participant.internal.advice.Bytecode;
import java.lang.reflect.Method;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.regex.Pattern;
import org.springframework.aop.support.AopUtils;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.util.ClassUtils;

/**
 * Recognizes code that expects a transaction to complete on its own thread, before its method returns. In a called
 * service, it completes after the response. A callback then cannot release the request thread's lock or clear its
 * {@code ThreadLocal}, and a caller's lock does not last until the commit.
 *
 * <p>Java cannot list the locks and values of a thread at an acceptable cost, so this class reads bytecode.
 */
public final class ThreadAffinity {

    private static final int MAX_DEPTH = 3;
    private static final Pattern NOT_FOLLOWED =
            Pattern.compile("(java|javax|jakarta|kotlin|org/springframework(?!/integration)|org/slf4j)/");
    private static final Pattern ACQUISITION = Pattern.compile("lock|lockInterruptibly|tryLock");

    private static final ClassValue<Optional<String>> FINDINGS = new ClassValue<>() {
        @Override
        protected Optional<String> computeValue(Class<?> type) {
            return new ThreadAffinity(type).find();
        }
    };

    private enum Use {
        LOCK,
        UNLOCK,
        MONITOR,
        SET,
        REMOVE
    }

    private final Class<?> origin;
    private final Set<Use> uses = EnumSet.noneOf(Use.class);
    private final Set<String> visited = new HashSet<>();

    private ThreadAffinity(Class<?> origin) {
        this.origin = origin;
    }

    /** Returns an error message if the callback is known to work only on the current thread. */
    public static Optional<String> findDependence(TransactionSynchronization callback) {
        Class<?> type = AopUtils.getTargetClass(callback);
        return FINDINGS.get(type)
                .map(finding -> "The callback " + type.getName() + " " + finding
                        + " after the transaction, but would run on another thread, because another service decides the"
                        + " outcome. Keep state with TransactionSynchronizationManager.bindResource, and lock a row with"
                        + " SELECT ... FOR UPDATE or use a Semaphore.");
    }

    /** Returns a caller within this request that takes a lock or a monitor, and so probably holds it now. */
    static Optional<String> findLockingCaller() {
        return KnownCaller.find(KnownCaller.Reach.REQUEST, ThreadAffinity::locks)
                .map(Object::toString);
    }

    private static boolean locks(StackWalker.StackFrame frame) {
        ThreadAffinity method = new ThreadAffinity(frame.getDeclaringClass());
        method.scan(
                Type.getInternalName(frame.getDeclaringClass()),
                frame.getMethodName() + frame.getDescriptor(),
                MAX_DEPTH);
        return method.uses.contains(Use.UNLOCK) || method.uses.contains(Use.MONITOR);
    }

    private Optional<String> find() {
        for (Method method : List.of(
                ClassUtils.getMethod(origin, "afterCommit"),
                ClassUtils.getMethod(origin, "afterCompletion", int.class))) {
            scan(
                    Type.getInternalName(method.getDeclaringClass()),
                    method.getName() + Type.getMethodDescriptor(method),
                    0);
        }
        if (uses.contains(Use.UNLOCK) && !uses.contains(Use.LOCK)) {
            return Optional.of("releases a lock");
        }
        return uses.contains(Use.REMOVE) && !uses.contains(Use.SET)
                ? Optional.of("clears a ThreadLocal")
                : Optional.empty();
    }

    private void scan(String owner, String signature, int depth) {
        if (depth > MAX_DEPTH || NOT_FOLLOWED.matcher(owner).lookingAt() || !visited.add(owner + signature)) {
            return;
        }
        Bytecode.read(owner, origin.getClassLoader(), (access, method) -> {
            if (!signature.equals(method)) {
                return null;
            }
            if ((access & Opcodes.ACC_SYNCHRONIZED) != 0) {
                uses.add(Use.MONITOR);
            }
            return new UseCollector(depth);
        });
    }

    private boolean isA(Class<?> expected, String owner) {
        String name = ClassUtils.convertResourcePathToClassName(owner);
        return ClassUtils.isPresent(name, origin.getClassLoader())
                && expected.isAssignableFrom(ClassUtils.resolveClassName(name, origin.getClassLoader()));
    }

    private final class UseCollector extends Bytecode.CallVisitor {

        private final int depth;
        private boolean afterNull;
        private boolean afterGet;

        UseCollector(int depth) {

            this.depth = depth;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            boolean clearsValue = afterGet && name.equals("clear");
            boolean setsValue = name.equals("set") && !afterNull;
            afterGet = name.equals("get") && isA(ThreadLocal.class, owner);
            afterNull = false;
            if (clearsValue || ((name.equals("set") || name.equals("remove")) && isA(ThreadLocal.class, owner))) {
                uses.add(setsValue ? Use.SET : Use.REMOVE);
            } else if ((name.equals("unlock") || ACQUISITION.matcher(name).matches()) && isA(Lock.class, owner)) {
                uses.add(name.equals("unlock") ? Use.UNLOCK : Use.LOCK);
            } else {
                scan(owner, name + descriptor, depth + 1);
            }
        }

        @Override
        public void visitInsn(int opcode) {
            afterNull = opcode == Opcodes.ACONST_NULL;
            if (opcode == Opcodes.MONITORENTER) {
                uses.add(Use.MONITOR);
            }
        }

        @Override
        public void visitVarInsn(int opcode, int index) {
            afterNull = false;
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            afterNull = false;
            afterGet = false;
        }
    }
}
