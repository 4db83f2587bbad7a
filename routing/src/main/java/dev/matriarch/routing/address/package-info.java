/** Gives orders to the keepers of the virtual IP addresses on this host. */
@NullMarked
package dev.matriarch.routing.address;

import org.jspecify.annotations.NullMarked;
