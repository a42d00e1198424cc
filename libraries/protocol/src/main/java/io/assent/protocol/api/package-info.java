/**
 * Request and response bodies of version 1 of the REST API. They are plain records whose component names are the JSON
 * field names.
 */
@NullMarked
package io.assent.protocol.api;

import org.jspecify.annotations.NullMarked;
