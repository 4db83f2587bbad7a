/** The scenario {@code backup}: restores, new members and the archive of a large database. */
@NullMarked
package dev.matriarch.multijvm.bench.backup;

import org.jspecify.annotations.NullMarked;
