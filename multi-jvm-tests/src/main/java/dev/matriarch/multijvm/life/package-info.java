/** The life of one production cluster: the procedures of the manual, with faults in between. */
@NullMarked
package dev.matriarch.multijvm.life;

import org.jspecify.annotations.NullMarked;
