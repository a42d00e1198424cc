package io.assent.participant.internal.cache;

import io.assent.participant.StartupRefusedException;

/** Creates the exception with which the checks of this package reject a cache. */
final class CacheErrors {

    private CacheErrors() {}

    static StartupRefusedException unusable(String cache, String problem, String remedy) {
        return new StartupRefusedException("Unable to use the cache \"" + cache + "\": " + problem + ".", remedy);
    }
}
