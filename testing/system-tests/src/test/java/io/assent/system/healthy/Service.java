package io.assent.system.healthy;

import java.net.URI;

/**
 * A running service.
 *
 * @param participant the participant ID, which the instances on one database share
 * @param url the address of its proxy
 */
record Service(String participant, Type type, URI url) {

    /** What a service supports. A client accepts several calls in a transaction only if it holds its branches. */
    enum Type {
        SPRING,
        SPRING_WITH_ACTIONS,
        NODE,
        NODE_HOLDING,
        PYTHON,
        PYTHON_HOLDING;

        boolean isSpring() {
            return this == SPRING || this == SPRING_WITH_ACTIONS;
        }

        boolean acceptsSeveralCalls() {
            return this != NODE && this != PYTHON;
        }
    }
}
