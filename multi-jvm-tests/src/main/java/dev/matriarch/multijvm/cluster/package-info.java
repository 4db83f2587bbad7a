/** Starts, controls and observes a cluster of installed agents. */
@NullMarked
package dev.matriarch.multijvm.cluster;

import org.jspecify.annotations.NullMarked;
