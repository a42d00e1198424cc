/** Tests of the shipped deployment files, and of setups that users build from the manual. */
@NullMarked
package io.assent.system.deployment;

import org.jspecify.annotations.NullMarked;
