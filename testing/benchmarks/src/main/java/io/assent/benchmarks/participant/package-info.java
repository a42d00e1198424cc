/** No-op participants that only vote YES and acknowledge. */
@NullMarked
package io.assent.benchmarks.participant;

import org.jspecify.annotations.NullMarked;
