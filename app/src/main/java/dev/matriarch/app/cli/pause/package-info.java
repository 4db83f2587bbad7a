/** Taking the cluster into one's own hands, and giving it back. */
@NullMarked
package dev.matriarch.app.cli.pause;

import org.jspecify.annotations.NullMarked;
