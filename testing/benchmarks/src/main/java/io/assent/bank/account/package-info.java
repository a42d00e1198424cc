/** Benchmark-only additions to the sample bank. They share its package to access its account classes. */
@NullMarked
package io.assent.bank.account;

import org.jspecify.annotations.NullMarked;
