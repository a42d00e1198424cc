package io.assent.participant.internal.advice;

import java.io.IOException;
import java.io.InputStream;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.core.io.ClassPathResource;

/** Reads the class file of an application's class with ASM, for the checks that need to know what a method calls. */
public final class Bytecode {

    private Bytecode() {}

    /**
     * Visits the instructions of a class's methods. Does nothing if the class file is unreadable or missing, as it is
     * for a generated class.
     *
     * @param type the JVM's internal name of the class, such as {@code com/example/Orders}
     * @param methods returns the visitor for a method, or null to skip it. It receives the method's access flags, and
     *     its name followed by its descriptor, such as {@code place(J)V}
     */
    public static void read(
            String type, @Nullable ClassLoader loader, BiFunction<Integer, String, @Nullable MethodVisitor> methods) {
        try (InputStream bytes = new ClassPathResource(type + ".class", loader).getInputStream()) {
            ClassVisitor visitor = new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
                @Override
                public @Nullable MethodVisitor visitMethod(
                        int access,
                        String name,
                        String descriptor,
                        @Nullable String generics,
                        String @Nullable [] thrown) {
                    return methods.apply(access, name + descriptor);
                }
            };
            new ClassReader(bytes).accept(visitor, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        } catch (IOException | IllegalArgumentException e) {
            // Nothing is known about the class.
        }
    }

    /** A visitor whose {@code visitMethodInsn} also receives lambdas and method references, as if they were calls. */
    public abstract static class CallVisitor extends MethodVisitor {

        /** The opcode with which a lambda or a method reference is visited. */
        protected static final int REFERENCE = 0;

        protected CallVisitor() {
            super(SpringAsmInfo.ASM_VERSION);
        }

        @Override
        public final void visitInvokeDynamicInsn(
                String name, String descriptor, Handle bootstrap, Object... arguments) {
            for (Object argument : arguments) {
                if (argument instanceof Handle target) {
                    visitMethodInsn(
                            REFERENCE, target.getOwner(), target.getName(), target.getDesc(), target.isInterface());
                }
            }
        }
    }
}
