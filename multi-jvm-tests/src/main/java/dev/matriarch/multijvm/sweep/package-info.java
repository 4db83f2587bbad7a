/**
 * The sweep: cuts the power of each role at each step of a failover, a switchover, a rejoin and a
 * clone, and leaves the host dead. The steps are recognized from outside, in logs and files.
 */
@NullMarked
package dev.matriarch.multijvm.sweep;

import org.jspecify.annotations.NullMarked;
