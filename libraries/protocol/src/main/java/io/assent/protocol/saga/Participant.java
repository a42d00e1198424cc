package io.assent.protocol.saga;

/**
 * A step of a saga, or a listener for its outcome.
 *
 * @param number unique within the {@link Saga}, and higher for a later join
 * @param scope the number of the scope that the participant has joined
 * @param data the text that is sent with each callback, possibly empty
 */
public record Participant(int number, int scope, Links links, String data, long joinedAt, Progress progress) {

    Participant with(Progress next) {
        return new Participant(number, scope, links, data, joinedAt, next);
    }

    Participant with(Links nextLinks, String nextData) {
        return new Participant(number, scope, nextLinks, nextData, joinedAt, progress);
    }
}
