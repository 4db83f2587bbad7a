/** {@code matriarch upgrade}: the checks, the conversion with pg_upgrade, and the way back. */
@NullMarked
package dev.matriarch.upgrade;

import org.jspecify.annotations.NullMarked;
