package io.assent.participant.resources;

import io.assent.participant.action.ActionContext;
import org.springframework.stereotype.Component;

/** A thread-bound tenant. As a bean, it carries that tenant to actions. */
@Component("tenant")
class Tenant implements ActionContext {

    private static final ThreadLocal<String> CURRENT = new ThreadLocal<>();

    static String current() {
        return CURRENT.get();
    }

    static void as(String tenant, Runnable work) {
        CURRENT.set(tenant);
        try {
            work.run();
        } finally {
            CURRENT.remove();
        }
    }

    @Override
    public String capture() {
        return current();
    }

    @Override
    public void runWith(String value, Runnable call) {
        as(value, call);
    }
}
