/** The planned stop of a primary, and the pause of PgBouncer before it. */
@NullMarked
package dev.matriarch.protocol.lifecycle.stop;

import org.jspecify.annotations.NullMarked;
