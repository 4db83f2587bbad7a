/** What an agent does with the PgBouncer on its host. */
@NullMarked
package dev.matriarch.protocol.pooler;

import org.jspecify.annotations.NullMarked;
