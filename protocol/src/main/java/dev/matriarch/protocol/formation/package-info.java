/** How agents form one Pekko cluster, and recover if several have formed. */
@NullMarked
package dev.matriarch.protocol.formation;

import org.jspecify.annotations.NullMarked;
