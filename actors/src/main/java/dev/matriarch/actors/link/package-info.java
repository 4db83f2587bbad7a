/** How this agent finds and joins the others, and reconnects after a network partition. */
@NullMarked
package dev.matriarch.actors.link;

import org.jspecify.annotations.NullMarked;
