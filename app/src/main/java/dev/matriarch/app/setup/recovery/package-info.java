/** {@code init --from-backup}: a new cluster from the repository of a lost one. */
@NullMarked
package dev.matriarch.app.setup.recovery;

import org.jspecify.annotations.NullMarked;
