/** Orders in the shape of TPC-C's New-Order. The benchmarks add these classes to a bank that is to take orders. */
@NullMarked
package io.assent.shop;

import org.jspecify.annotations.NullMarked;
