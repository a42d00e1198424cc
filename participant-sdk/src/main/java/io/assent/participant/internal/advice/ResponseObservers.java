package io.assent.participant.internal.advice;

import java.lang.reflect.Method;
import java.util.stream.Stream;

/** Recognizes the parameter through which a gRPC method responds, without a dependency on gRPC. */
public final class ResponseObservers {

    private ResponseObservers() {}

    /** Returns whether the method has one, so that a call that skips the method has no response. */
    public static boolean isParameterOf(Method method) {
        return Stream.of(method.getParameterTypes())
                .anyMatch(type -> type.getName().equals("io.grpc.stub.StreamObserver"));
    }
}
