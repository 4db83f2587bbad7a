/** The modes of a cluster, and what an operator may request in each. */
@NullMarked
package dev.matriarch.protocol.mode;

import org.jspecify.annotations.NullMarked;
