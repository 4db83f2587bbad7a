/** The leader's request to pause PgBouncer, and what the members report about theirs. */
@NullMarked
package dev.matriarch.protocol.status.pooler;

import org.jspecify.annotations.NullMarked;
