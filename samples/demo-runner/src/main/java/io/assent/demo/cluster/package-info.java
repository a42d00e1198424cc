/** A local cluster of coordinators and banks, with load and an audit. Shared by the demo and the system tests. */
@NullMarked
package io.assent.demo.cluster;

import org.jspecify.annotations.NullMarked;
