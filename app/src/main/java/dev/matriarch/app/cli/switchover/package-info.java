/** The commands that give the cluster another leader. */
@NullMarked
package dev.matriarch.app.cli.switchover;

import org.jspecify.annotations.NullMarked;
