/** The adapters with which the MicroProfile LRA TCK runs on Quarkus against an Assent coordinator. */
package io.assent.lra.tck;
