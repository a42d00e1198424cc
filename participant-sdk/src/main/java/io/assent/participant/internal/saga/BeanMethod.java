package io.assent.participant.internal.saga;

import io.assent.participant.StartupRefusedException;
import java.lang.reflect.Method;
import org.springframework.util.ClassUtils;

/**
 * A method with a saga annotation.
 *
 * @param bean the name of its bean
 * @param type the class of that bean, behind any proxy
 */
record BeanMethod(String bean, Class<?> type, Method method) {

    /** Returns the error for a mistake in this method. The problem continues a sentence that starts with "it". */
    StartupRefusedException unusable(String problem, String remedy) {
        return new StartupRefusedException(
                "Unable to use the saga method " + ClassUtils.getQualifiedMethodName(method, type) + ": it " + problem
                        + ".",
                remedy);
    }
}
