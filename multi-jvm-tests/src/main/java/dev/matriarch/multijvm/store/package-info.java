/** Test clusters with etcd, including members that Patroni manages. */
@NullMarked
package dev.matriarch.multijvm.store;

import org.jspecify.annotations.NullMarked;
