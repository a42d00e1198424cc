/**
 * A deterministic, single-threaded simulator. It runs the production protocol classes on models of a network, a log,
 * databases and processes, with faults that a seed determines.
 */
package io.assent.protocol.simulation;
