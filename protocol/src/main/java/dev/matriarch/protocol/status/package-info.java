/** The status that nodes report to each other and through the REST API. */
@NullMarked
package dev.matriarch.protocol.status;

import org.jspecify.annotations.NullMarked;
