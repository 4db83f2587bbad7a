/** Access to the DCS, etcd, which holds a cluster's leader lease and keys. */
@NullMarked
package dev.matriarch.persistence.etcd;

import org.jspecify.annotations.NullMarked;
