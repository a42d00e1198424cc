package io.assent.participant.internal.initiator;

import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.internal.advice.IdempotencyKeyExpression;
import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.Map;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.util.ClassUtils;

/** The expressions in {@link DistributedTransactional#labels}, by the names of their labels. */
record LabelExpressions(Map<String, IdempotencyKeyExpression> expressions) {

    static LabelExpressions parse(String[] labels, Method method) {
        Map<String, IdempotencyKeyExpression> expressions = new LinkedHashMap<>();
        for (String label : labels) {
            String[] parts = label.split("=", 2);
            String name = parts[0].strip();
            if (parts.length == 1 || parts[1].isBlank() || expressions.containsKey(name)) {
                throw new IllegalStateException(
                        "The label \"" + label + "\" of " + ClassUtils.getQualifiedMethodName(method)
                                + " needs a name of its own and an expression, as in \"order=#order.id\".");
            }
            expressions.put(name, new IdempotencyKeyExpression("label", parts[1].strip(), method));
        }
        return new LabelExpressions(expressions);
    }

    /** Returns the settings with the labels of this invocation. */
    TransactionSettings addTo(TransactionSettings settings, MethodInvocation invocation) {
        TransactionSettings labelled = settings;
        for (Map.Entry<String, IdempotencyKeyExpression> label : expressions.entrySet()) {
            labelled = labelled.withLabel(label.getKey(), label.getValue().text(invocation));
        }
        return labelled;
    }
}
