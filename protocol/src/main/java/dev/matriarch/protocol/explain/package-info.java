/**
 * Explanations for operators: the health of the cluster, and the reasons for each member's role.
 */
@NullMarked
package dev.matriarch.protocol.explain;

import org.jspecify.annotations.NullMarked;
