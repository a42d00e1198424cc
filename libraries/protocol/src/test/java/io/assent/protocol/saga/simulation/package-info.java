/**
 * A deterministic simulator of sagas. It runs the production state machine, rows and codecs on models of a log, its
 * leaders, clients, participants and an operator, with faults that a seed determines.
 */
package io.assent.protocol.saga.simulation;
