/** A cluster whose lease is in etcd: a model of etcd and of Patroni, faults and invariants. */
@NullMarked
package dev.matriarch.simulator.etcd;

import org.jspecify.annotations.NullMarked;
