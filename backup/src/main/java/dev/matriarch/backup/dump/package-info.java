/** Dumps tables or a database from a restored copy, so that they load beside the live ones. */
@NullMarked
package dev.matriarch.backup.dump;

import org.jspecify.annotations.NullMarked;
