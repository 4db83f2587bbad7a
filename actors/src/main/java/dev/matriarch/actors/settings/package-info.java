/** The trial of a configuration change on all members, and the comparison of their servers. */
@NullMarked
package dev.matriarch.actors.settings;

import org.jspecify.annotations.NullMarked;
