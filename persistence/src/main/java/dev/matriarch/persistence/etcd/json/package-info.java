/** Reads and writes the keys of a cluster in Patroni's JSON formats. */
@NullMarked
package dev.matriarch.persistence.etcd.json;

import org.jspecify.annotations.NullMarked;
