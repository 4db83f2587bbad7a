/** The actors that decide on leadership through etcd, and that migrate a cluster away from it. */
@NullMarked
package dev.matriarch.actors.etcd;

import org.jspecify.annotations.NullMarked;
