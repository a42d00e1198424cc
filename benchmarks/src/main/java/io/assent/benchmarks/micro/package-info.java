/** JMH microbenchmarks of the protocol core and the codecs. */
@NullMarked
package io.assent.benchmarks.micro;

import org.jspecify.annotations.NullMarked;
