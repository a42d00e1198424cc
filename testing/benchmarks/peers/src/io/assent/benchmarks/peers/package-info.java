/** Programs that run Narayana in separate processes for comparison with Assent. */
package io.assent.benchmarks.peers;
