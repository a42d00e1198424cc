/** Programs that run Narayana and Seata in separate processes for comparison with Assent. */
package io.assent.benchmarks.peers;
