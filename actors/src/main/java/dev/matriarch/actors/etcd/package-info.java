/** Leadership by a shared store, in place of the members' own election. */
@NullMarked
package dev.matriarch.actors.etcd;

import org.jspecify.annotations.NullMarked;
