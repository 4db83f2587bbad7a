/** The supervisor's log messages. */
@NullMarked
package dev.matriarch.actors.journal;

import org.jspecify.annotations.NullMarked;
