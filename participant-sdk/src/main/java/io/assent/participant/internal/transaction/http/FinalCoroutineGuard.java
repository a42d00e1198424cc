package io.assent.participant.internal.transaction.http;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.core.KotlinDetector;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;

/** Rejects a call in a transaction to a suspending function that {@link CoroutinePropagation} cannot advise. */
public final class FinalCoroutineGuard implements HandlerInterceptor {

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
        if (TransactionContext.current() != null
                && handler instanceof HandlerMethod method
                && KotlinDetector.isSuspendingFunction(method.getMethod())
                && !AnnotationPointcuts.canBeSubclassed(method.getBeanType())) {
            throw new WorkOutsideBranchException("The distributed transaction would not follow "
                    + method.getShortLogMessage()
                    + " to other threads, because the class or one of its methods is final."
                    + " Make them open, for example with the kotlin-spring plugin.");
        }
        return true;
    }
}
