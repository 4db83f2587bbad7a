/** The input of the checks, and the linearizability search. */
@NullMarked
package dev.matriarch.multijvm.check.evidence;

import org.jspecify.annotations.NullMarked;
