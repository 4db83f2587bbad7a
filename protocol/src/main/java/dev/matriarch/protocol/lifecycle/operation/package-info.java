/** Beginning, canceling and retrying operations on PostgreSQL. */
@NullMarked
package dev.matriarch.protocol.lifecycle.operation;

import org.jspecify.annotations.NullMarked;
