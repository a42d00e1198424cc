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

/** Reads the instructions of an application's methods. */
public final class Bytecode {

    private Bytecode() {}

    /**
     * Visits the methods of the class with this internal name. A generated class has no file, and is skipped.
     *
     * @param methods maps a method's access flags and its name with descriptor to its visitor, or to null to skip it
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

    /** Treats lambdas and method references as calls. */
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
