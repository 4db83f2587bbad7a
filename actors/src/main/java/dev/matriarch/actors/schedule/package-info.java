/** Scheduled restarts and switchovers. */
@NullMarked
package dev.matriarch.actors.schedule;

import org.jspecify.annotations.NullMarked;
