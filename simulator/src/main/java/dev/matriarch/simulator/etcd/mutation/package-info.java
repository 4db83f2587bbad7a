/** Rules of clusters with a store that can be switched off, to see that walks notice. */
@NullMarked
package dev.matriarch.simulator.etcd.mutation;

import org.jspecify.annotations.NullMarked;
