/** Finds the commits in WAL that dropped or truncated tables, and names the tables. */
@NullMarked
package dev.matriarch.backup.drop;

import org.jspecify.annotations.NullMarked;
