/** Tests of the generated pages, the examples and the models under {@code docs}. */
@NullMarked
package io.assent.system.documentation;

import org.jspecify.annotations.NullMarked;
